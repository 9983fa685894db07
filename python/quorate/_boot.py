"""The argument of `python -c`. It reads the other modules of this package from its input, and serves the model.

An interpreter that is too old must still be able to parse this file.
"""

import sys

# `-c` adds the working directory, where a file could take the place of a standard module.
sys.path[:] = [folder for folder in sys.path if folder]

import gc  # noqa: E402

# The objects after which Python looks for cycles. With its default, the collector runs within most imports and calls.
gc.set_threshold(20000)

import json  # noqa: E402
import marshal  # noqa: E402
import os  # noqa: E402
import stat  # noqa: E402

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable  # noqa: F401
    from typing import Any  # noqa: F401


def cache_folder():
    # type: () -> str | None
    """The folder for the compiled library: the one that the user names, or else one beside the builds of models."""
    named = os.environ.get("QUORATE_PYTHON_CACHE")
    if named:
        return named

    places = [os.environ.get("XDG_CACHE_HOME", ""), os.path.join(os.environ.get("HOME", ""), ".cache")]
    cache = next(filter(os.path.isabs, places), None)
    if cache is None:
        return None

    # Under `sudo`, the home may be that of another user, who could not remove what root creates there.
    existing = folder = os.path.join(cache, "quorate", "python")
    while not os.path.exists(existing):
        existing = os.path.dirname(existing)
    return folder if os.stat(existing).st_uid == os.geteuid() else None


def read_entry(file, header):
    # type: (str, bytes) -> Any
    """The data after this header. None if the file is damaged or outdated, or another user could have written it."""
    try:
        # `_inputs` would take a file that `open` gets by its name for a part of the model.
        with os.fdopen(os.open(file, os.O_RDONLY), "rb") as entry:
            status = os.fstat(entry.fileno())
            is_trusted = status.st_uid in (0, os.geteuid()) and not status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
            return marshal.loads(entry.read()) if is_trusted and entry.read(len(header)) == header else None
    except (OSError, EOFError, ValueError, TypeError):
        return None


def write_entry(file, data):
    # type: (str, bytes) -> None
    """Other interpreters may read the entry at any time, so it appears whole. A failure only makes checks slower."""
    draft = file + "." + str(os.getpid())
    try:
        os.makedirs(os.path.dirname(file), exist_ok=True)
        written = os.fdopen(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644), "wb")
        try:
            with written:
                written.write(data)
            os.replace(draft, file)
        except OSError:
            os.remove(draft)
    except OSError:
        pass


def cached(name, inputs, folder, make):
    # type: (str, str, str | None, Callable[[], Any]) -> Any
    """What `make` returns for a module of the library.

    Compiling them takes most of the time of a small check, so `folder` keeps the results. It has one entry for each
    module and version of Python. An entry begins with all that it depends on, and is replaced when that changes.
    """
    if folder is None:
        return make()

    file = os.path.join(folder, name + "." + str(sys.implementation.cache_tag))
    header = "\0".join([sys.version, str(sys.flags.optimize), name, inputs, ""]).encode()
    data = read_entry(file, header)
    if data is None:
        data = make()
        write_entry(file, header + marshal.dumps(data))
    return data


def run_client(name, source, library_hash, folder, scope):
    # type: (str, str, str, str | None, dict[str, Any]) -> None
    """The clients of the stores have coroutines. So the library compiles them, as it does a model."""
    from quorate._compiled import Compiled
    from quorate._load import run_module
    from quorate._rewrite import compile_model

    data = cached(name, library_hash, folder, lambda: compile_model(source, "<" + name + ">").as_data())
    run_module(Compiled.from_data(data), scope)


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
    library = requests.readline()
    modules = json.loads(library.decode("utf-8"))
    cache = cache_folder()
    # The library of a release is compressed. Its modules have the names of today's, so it gets a cache of its own.
    if isinstance(modules, str):
        import gzip

        modules = json.loads(gzip.decompress(bytes.fromhex(modules)))
        cache = cache and os.path.join(cache, "released")
    sources = dict(modules)
    if sys.version_info < (3, 10):  # noqa: UP036
        error = "it needs Python 3.10 or newer, and " + sys.executable + " is older; name another in QUORATE_PYTHON"
        answers.write((json.dumps({"error": error}) + "\n").encode())
        answers.flush()
        return

    from importlib.machinery import ModuleSpec
    from importlib.util import source_hash

    library_hash = source_hash(library).hex()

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
            source = sources[self.key(name)]  # type: ignore[no-untyped-call]
            if name.startswith("quorate.stores"):
                run_client(name, source, library_hash, cache, vars(module))
            else:
                exec(cached(name, source, cache, lambda: compile(source, "<" + name + ">", "exec")), vars(module))

    sys.meta_path.insert(0, Library())

    from quorate._serve import serve

    serve(sys.argv[1], requests, answers, is_debugged)


if __name__ == "__main__":
    main()
