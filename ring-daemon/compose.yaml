# One daemon for development, which keeps nothing: see docs/develop.md.
services:
  ring-daemon:
    build:
      context: ..
      dockerfile: ring-daemon/Dockerfile
    command:
      - run
      - --dev
      - --http=0.0.0.0:7980
      - --set=server.allow_insecure=true
      - --set=server.http_allowed_hosts=[ring-daemon]
    ports:
      - 127.0.0.1:7980:7980 # only on loopback, because the daemon has no accounts
    healthcheck:
      test: [CMD, ring-daemon, leader]
      interval: 5s
      start_period: 1m
