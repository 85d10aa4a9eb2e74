# `make run` opens the console, `make test` runs the linters and tests. Both set up .venv.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed
ARGS ?=
# One more worker than cores, because tests of real clusters spend time waiting.
JOBS ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)

.PHONY: run test pytest lint format soak mutants bench model picture reference clean
.DEFAULT_GOAL := run

$(STAMP): pyproject.toml constraints.txt
	@echo "Setting up $(VENV), which takes a minute"
	$(PYTHON) -m venv $(VENV)
	PIP_CONSTRAINT=constraints.txt $(BIN)/pip install --quiet --disable-pip-version-check --editable '.[dev]'
	touch $@

run: $(STAMP)
	$(BIN)/paxos-tui $(ARGS)

# The linters run beside the tests, because they use only one core.
test: $(STAMP)
	$(MAKE) --no-print-directory --jobs 2 --keep-going lint pytest

pytest: $(STAMP)
	$(BIN)/pytest -n $(JOBS) --dist worksteal -m 'not soak' $(ARGS)

lint: $(STAMP)
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy

format: $(STAMP)
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .

soak: $(STAMP)
	$(BIN)/pytest -n $(JOBS) -m soak --timeout 3600 $(ARGS)

mutants: $(STAMP)
	PIP_CONSTRAINT=constraints.txt $(BIN)/pip install --quiet --disable-pip-version-check --editable '.[mutants]'
	PYTHONHASHSEED=0 $(BIN)/python -m tests.mutants $(ARGS)

bench: $(STAMP)
	PIP_CONSTRAINT=constraints.txt $(BIN)/pip install --quiet --disable-pip-version-check --editable '.[bench]'
	$(BIN)/paxos-tui bench $(ARGS)

# Model checking needs SPIN and a C compiler, but no .venv.
model:
	@$(PYTHON) docs/model/run.py $(ARGS)

picture: $(STAMP)
	$(BIN)/python -m docs.tools.pictures

reference: $(STAMP)
	$(BIN)/python -m docs.tools.reference

clean:
	rm -rf $(VENV) build dist .mypy_cache .pytest_cache .ruff_cache .hypothesis snapshot_report.html
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
