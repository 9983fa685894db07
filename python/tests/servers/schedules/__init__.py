"""An oracle for checks of programs. It imports nothing of the proxy."""
