# `make run` opens the console, `make test` runs the linters and tests. Each target installs
# what it needs into .venv.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
# These files record what is installed.
PROGRAM := $(VENV)/.program
EXTRA := $(VENV)/.extra
DEV := $(EXTRA)-dev
ARGS ?=
PORT ?= 8000
# Two more workers than cores, because tests of real clusters spend time waiting.
JOBS ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 2)

.PHONY: run quick test pytest lint format soak mutants bench site model picture reference clean
.DEFAULT_GOAL := run

# Installs the program and the extras $(1). Every installation is enough for `make run`.
define install
@echo "Setting up $(VENV) $(if $(1),with the extra $(1),to run the program)"
$(PYTHON) -m venv $(VENV)
PIP_CONSTRAINT=constraints.txt $(BIN)/pip install --quiet --disable-pip-version-check --editable '.$(if $(1),[$(1)])'
@touch $@ $(PROGRAM)
endef

$(PROGRAM): pyproject.toml constraints.txt
	$(call install)

$(EXTRA)-%: pyproject.toml constraints.txt
	$(call install,$*)

run: $(if $(filter serve,$(firstword $(ARGS))),$(EXTRA)-web,$(PROGRAM))
	$(BIN)/paxos-tui $(ARGS)

quick: $(DEV)
	@$(BIN)/python -m tests.quick $(ARGS)

# The linters run beside the tests, because they use only one core.
test: $(DEV)
	$(MAKE) --no-print-directory --jobs 2 --keep-going lint pytest

pytest: $(DEV)
	$(BIN)/pytest -n $(JOBS) --dist worksteal -m 'not soak' $(ARGS)

lint: $(DEV)
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy

format: $(DEV)
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .

soak: $(DEV)
	$(BIN)/pytest -n $(JOBS) -m soak --timeout 3600 $(ARGS)

mutants: $(DEV) $(EXTRA)-mutants
	PYTHONHASHSEED=0 $(BIN)/python -m tests.mutants $(ARGS)

bench: $(EXTRA)-bench $(EXTRA)-web
	$(BIN)/paxos-tui bench $(ARGS)

site: $(PROGRAM)
	$(BIN)/paxos-tui site build/site $(ARGS)
	$(BIN)/python -m http.server --bind 127.0.0.1 --directory build/site $(PORT)

# Model checking needs SPIN and a C compiler, but no .venv.
model:
	@$(PYTHON) docs/model/run.py $(ARGS)

picture: $(DEV)
	$(BIN)/python -m docs.tools.pictures

reference: $(DEV)
	$(BIN)/python -m docs.tools.reference

clean:
	rm -rf $(VENV) build dist .mypy_cache .pytest_cache .ruff_cache .hypothesis snapshot_report.html
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
