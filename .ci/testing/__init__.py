"""What `.ci/select`, `.ci/long` and `.ci/census` share. `tests/README.md` shows how to use them."""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parents[2]


class Refused(Exception):
    """A mistake in a command or in the table of parts."""


def exit_with(main: Callable[[], int]) -> NoReturn:
    try:
        sys.exit(main())
    except Refused as error:
        print(f"{sys.argv[0]}: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
