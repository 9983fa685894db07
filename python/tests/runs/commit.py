"""A primary commits before its second backup has a copy."""

from quorate import History, Node, always


class Backup(Node):
    has_copy = False

    def store(self):
        self.has_copy = True
        self.sender.stored()


class Primary(Node):
    acks = 0

    def start(self):
        self.set_timer(self.write)

    def write(self):
        for backup in backups:
            backup.store()

    def stored(self):
        self.acks += 1
        if self.acks >= 1:
            history.commit()


class Log(History):
    is_committed = False

    def commit(self):
        self.is_committed = True


primary, backups, history = Primary.one(), Backup.many(2), Log()


@always
def everywhere():
    assert not history.is_committed or all(it.has_copy for it in backups)
