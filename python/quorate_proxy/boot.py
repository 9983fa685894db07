"""The argument of `python -c`. It reads the other modules of this package from its input, and serves the checks.

An interpreter that is too old must still be able to parse this file.
"""

import sys

# `-c` adds the working directory, where a file could take the place of a standard module.
sys.path[:] = [folder for folder in sys.path if folder]

import json  # noqa: E402
import os  # noqa: E402
import types  # noqa: E402


def main():
    # type: () -> None
    # Servers and clients inherit neither end of the connection.
    requests = os.fdopen(os.dup(0), "rb")
    answers = os.fdopen(os.dup(1), "wb")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    sources = json.loads(requests.readline().decode("utf-8"))
    if sys.version_info < (3, 10):  # noqa: UP036
        error = "it needs Python 3.10 or newer, and " + sys.executable + " is older; name another in QUORATE_PYTHON"
        answers.write((json.dumps({"error": error}) + "\n").encode())
        answers.flush()
        return
    # Each module comes after those that it imports.
    for path, source in sources:
        name = "quorate_proxy." + path.replace("/", ".")
        module = types.ModuleType(name.removesuffix(".__init__"))
        module.__package__ = name.rpartition(".")[0]
        sys.modules[module.__name__] = module
        exec(compile(source, "<" + name + ">", "exec"), vars(module))
    sys.modules["quorate_proxy.serve"].serve(requests, answers)


if __name__ == "__main__":
    main()
