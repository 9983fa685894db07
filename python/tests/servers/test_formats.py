"""The parsers of the proxy, on seeded random input."""

import contextlib
import random
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from quorate_proxy.check import Refused  # noqa: E402
from quorate_proxy.pgwire import Frame, PgTalk, bare, query, request_text  # noqa: E402
from quorate_proxy.resp import RedisTalk, command  # noqa: E402
from quorate_proxy.store import Request, Statement  # noqa: E402

GREETING = Frame(b"", b"\0\3\0\0user\0quorate\0\0").encoded()


def greeted():
    talk = PgTalk(lambda greeting: b"hello")
    talk.feed(GREETING)
    return talk


def in_pieces(talk, data, draw):
    requests = []
    while data:
        size = draw.randint(1, 9)
        requests += talk.feed(data[:size])[1]
        data = data[size:]
    return requests


def bound(text, values):
    cells = b"".join(b"\xff" * 4 if it is None else len(it).to_bytes(4, "big") + it for it in values)
    bind = bytes(4) + len(values).to_bytes(2, "big") + cells + bytes(2)
    frames = [Frame(b"P", b"\0" + text + bytes(3)), Frame(b"B", bind), Frame(b"E", bytes(5)), Frame(b"S", b"")]
    return b"".join(map(Frame.encoded, frames))


class Formats(unittest.TestCase):
    def test_requests_are_read_in_any_pieces(self):
        for seed in range(200):
            draw = random.Random(seed)
            lists = [tuple(draw.randbytes(draw.randrange(9)) + b"\r\n" for _ in range(size)) for size in range(4)]
            sent = b"".join(command("set", *values) for values in lists)
            read = [it.statements for it in in_pieces(RedisTalk(), sent, draw)]
            self.assertEqual(read, [(Statement(b"SET", values),) for values in lists])
            sent = b"".join(bound(b"select", (*values, None)) for values in lists)
            read = [it.statements for it in in_pieces(greeted(), sent, draw)]
            self.assertEqual(read, [(Statement(b"select", (*values, None)),) for values in lists])

    def test_damaged_requests_are_read_or_refused(self):
        for seed in range(2000):
            draw = random.Random(seed)
            for talk, valid in [(RedisTalk(), command("get", "k")), (greeted(), bound(b"x", [b"1"]) + query("y"))]:
                data = bytearray(valid)
                data[draw.randrange(len(data))] = draw.choice([0, 255, *b"*$-19\r"])
                with contextlib.suppress(Refused):
                    for request in in_pieces(talk, bytes(data), draw):
                        self.assertIn(request.data, bytes(data))
                        self.assertIsInstance(request_text(request) if request.greeting else "", str)

    def test_words_in_strings_and_comments_are_no_statements(self):
        text = b"""select 'a;drop', "now()", e'\\';copy', $f$;listen$f$ -- ;create\n; /* ;alter */ commit"""
        self.assertEqual(bare(Request(b"", b"", (Statement(text, ()),))), ["select ?, ?, ?, ?", "commit"])
