// Compiles the Python of a build with Pyodide's own, so that no second Python is needed.
// Before that, it loads the course as a visitor will.

const [folder, course] = process.argv.slice(2);
const script = `
from compileall import compile_file
from pathlib import Path
for tree in map(Path, ("/build/stdlib", "/build/python")):
    for file in tree.rglob("*.py"):
        # Our roles need their assertions, and Pyodide reads its own docstrings.
        is_whole = file.relative_to(tree).parts[0].startswith(("paxos", "pyodide", "_pyodide"))
        assert compile_file(file, quiet=1, legacy=True, stripdir=tree, optimize=0 if is_whole else 2)
`;

/** @type {typeof import("pyodide")} */
const { loadPyodide } = require(`${folder}/node_modules/pyodide`);

/** @param {unknown} reason */
function fail(reason) {
  console.error(String(reason));
  process.exit(1);
}

loadPyodide({ env: { PYTHONNODEBUGRANGES: "1", SOURCE_DATE_EPOCH: "0" } })
  .then((python) => {
    python.mountNodeFS("/build", folder);
    python.pyimport("sys").path.append("/build/python");
    python.FS.chdir("/build/python/course"); // so that a message names a file as its author does
    const mistake = python.pyimport("paxos_tui.site.course_check").first_mistake(course);
    if (mistake) fail(`${mistake}\nThat Python reads only TOML 1.0, also where yours reads 1.1.`);
    python.runPython(script);
  })
  .catch(fail);
