"""A register on a primary and a backup. Reads from the backup are not linearizable."""

from quorate import Node, Sequential, deviation, linearizable

READ_BACKUP = deviation("read-backup", breaks="linearizable", about="The reader asks the backup.")


class Register(Sequential):
    value = 0

    def read(self):
        return self.value

    def write(self, value):
        self.value = value


calls = linearizable(Register)


class Replica(Node):
    value = 0

    def get(self):
        return self.value

    def put(self, value):
        self.value = value
        if self.me == primary:
            backup.put(value)


class Writer(Node):
    async def run(self):
        calls.invoke(Register.write, 1)
        await primary.put(1)
        calls.returned()


class Reader(Node):
    async def run(self):
        calls.invoke(Register.read)
        replica = backup if READ_BACKUP else primary
        calls.returned(await replica.get())
        calls.invoke(Register.read)
        calls.returned(await replica.get())


primary, backup = Replica.one(name="primary"), Replica.one(name="backup")
writer, reader = Writer.one(), Reader.one()
