"""The same as main.go, with the Python client."""

import sys

import ringdaemon

ringdaemon.RingClient("default", urls=sys.argv[1:], on_change=lambda _, after: after.owner("key"))
sys.stdin.read()
