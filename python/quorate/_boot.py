"""The argument of `python -c`. It reads the other modules of this package from its input, and serves the model.

An interpreter that is too old must still be able to parse this file.
"""

import sys

# `-c` adds the working directory, where a file could take the place of a standard module.
sys.path[:] = [folder for folder in sys.path if folder]

import json  # noqa: E402
import marshal  # noqa: E402
import os  # noqa: E402
import types  # noqa: E402, F401


def compiled(source, path):
    # type: (str, str) -> types.CodeType
    """The code of a module of the library.

    Compiling them takes most of the time of a small check, so the folder in QUORATE_PYTHON_CACHE keeps the results. The
    name of a file is a hash of all that its code depends on, so an entry is never out of date.
    """
    folder = os.environ.get("QUORATE_PYTHON_CACHE")
    if not folder:
        return compile(source, path, "exec")

    from importlib.util import source_hash

    inputs = repr((sys.version, sys.flags.optimize, path, source))
    file = os.path.join(folder, source_hash(inputs.encode()).hex())
    try:
        with open(file, "rb") as cached:
            code = marshal.loads(cached.read())  # type: types.CodeType
        return code
    except (OSError, EOFError, ValueError, TypeError):
        code = compile(source, path, "exec")

    # Other interpreters may read the entry at any time, so it appears whole.
    draft = file + "." + str(os.getpid())
    try:
        os.makedirs(folder, exist_ok=True)
        with open(draft, "wb") as written:
            marshal.dump(code, written)
        os.replace(draft, file)
    except OSError:
        pass  # The check only takes longer without a cache.
    return code


def main():
    # type: () -> None
    # The model gets neither end of the connection: what it prints goes to standard error.
    # A debugger needs the input of the terminal, and then the output is a socket for both directions.
    is_debugged = sys.argv[2:] == ["debug"]
    requests, answers = os.fdopen(os.dup(1 if is_debugged else 0), "rb"), os.fdopen(os.dup(1), "wb")
    if not is_debugged:
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    sys.stdout = sys.stderr
    sources = dict(json.loads(requests.readline().decode("utf-8")))
    if sys.version_info < (3, 10):  # noqa: UP036
        error = "it needs Python 3.10 or newer, and " + sys.executable + " is older; name another in QUORATE_PYTHON"
        answers.write((json.dumps({"error": error}) + "\n").encode())
        answers.flush()
        return

    from importlib.machinery import ModuleSpec

    class Library:
        """Finds the module `quorate.a.b` under the key `a/b` or `a/b/__init__`."""

        def key(self, name):  # type: ignore[no-untyped-def]
            parts = name.split(".")
            keys = ["/".join(parts[1:]), "/".join(parts[1:] + ["__init__"])] if parts[0] == "quorate" else []
            return next((key for key in keys if key in sources), None)

        def find_spec(self, name, path=None, target=None):  # type: ignore[no-untyped-def]
            key = self.key(name)  # type: ignore[no-untyped-call]
            return key and ModuleSpec(name, self, is_package=key.endswith("__init__"))  # type: ignore[arg-type]

        def create_module(self, spec):  # type: ignore[no-untyped-def]
            return None

        def exec_module(self, module):  # type: ignore[no-untyped-def]
            name = module.__name__
            source, path = sources[self.key(name)], "<" + name + ">"  # type: ignore[no-untyped-call]
            if name.startswith("quorate.stores"):
                # The clients of the stores are coroutines, like those of a model.
                sys.modules["quorate._load"].run_module(source, path, vars(module))
            else:
                exec(compiled(source, path), vars(module))

    sys.meta_path.insert(0, Library())

    from quorate._serve import serve

    serve(sys.argv[1], requests, answers, is_debugged)


if __name__ == "__main__":
    main()
