"""A SOCKS5 server on loopback that is slow, or refuses everything. It connects only to loopback."""

import argparse
import asyncio
import contextlib
import functools

DOMAIN_NAME = 3
ADDRESS_LENGTHS = {1: 4, 4: 16}


async def requested_port(client: asyncio.StreamReader, answers: asyncio.StreamWriter) -> int:
    _, methods = await client.readexactly(2)
    await client.readexactly(methods)
    answers.write(bytes([5, 0]))
    *_, kind = await client.readexactly(4)
    length = ord(await client.readexactly(1)) if kind == DOMAIN_NAME else ADDRESS_LENGTHS[kind]
    await client.readexactly(length)
    return int.from_bytes(await client.readexactly(2), "big")


async def copy_late(source: asyncio.StreamReader, sink: asyncio.StreamWriter, delay: float) -> None:
    loop = asyncio.get_running_loop()
    while data := await source.read(65536):
        loop.call_later(delay, sink.write, data)
    loop.call_later(delay, sink.close)


async def serve(options: argparse.Namespace, client: asyncio.StreamReader, answers: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError, EOFError), contextlib.closing(answers):
        port = await requested_port(client, answers)
        answers.write(bytes([5, options.reply, 0, 1]) + bytes(6))
        if options.reply == 0:
            server, requests = await asyncio.open_connection("127.0.0.1", port)
            await asyncio.gather(copy_late(client, requests, options.delay), copy_late(server, answers, options.delay))


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("port", type=int)
    parser.add_argument("--delay", type=float, default=0, help="seconds in each direction")
    parser.add_argument("--reply", type=int, default=0, help="refuse every request with this code")
    options = parser.parse_args()
    server = await asyncio.start_server(functools.partial(serve, options), "127.0.0.1", options.port)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
