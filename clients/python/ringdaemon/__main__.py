"""Prints the owners of keys: python3 -m ringdaemon RING KEY..."""

import sys

from ._ring_client import RingClient

if __name__ == "__main__":
    client = RingClient(sys.argv[1])
    client.wait(10)
    for text in sys.argv[2:]:
        print(text, *(one.id for one in client.owners(text).instances))
