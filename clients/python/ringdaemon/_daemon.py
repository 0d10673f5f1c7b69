"""Finds a daemon: its URL, token and certificates."""

import contextlib
import copy
import ipaddress
import os
import re
import ssl
import sys
import time
import urllib.parse
from collections.abc import Iterator

_DEFAULT_URL = "http://127.0.0.1:7980"
_DEFAULT_TOKEN_FILES = ("/etc/ring-daemon/worker.token", "/etc/ring-daemon/operator.token")
_TOKEN_SETTLED = 11  # seconds; a daemon reads changed accounts within 10
_SECONDS_OF_UNIT = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


class _Daemon:
    """The address of a daemon, with the certificates and the token for it. Finds what isn't given as the commands do."""

    def __init__(self, url: str | None, token: str, ca_file: str | None):
        usual = _whole_url(os.environ.get("RING_DAEMON_URL", ""))
        whole = _whole_url(url) if url else usual
        self.locate(whole)
        self._is_usual = self.loopback or whole == usual  # then the environment describes this daemon
        # Another port of this host may be a tunnel, or another user's program.
        self._is_default = bool(re.fullmatch(r"(?i)https?://(127\.0\.0\.1|localhost):7980", self.url))
        self._ca_file = ca_file
        self._usual_ca_file = os.environ.get("RING_DAEMON_CA_FILE")
        self._cert_file = os.environ.get("RING_DAEMON_CERT_FILE")
        self._key_file = os.environ.get("RING_DAEMON_KEY_FILE")
        self._token_file = os.environ.get("RING_DAEMON_TOKEN_FILE")
        self._given_token = token.strip() if token else ""
        if self._given_token and not re.fullmatch("[ -~]+", self._given_token):
            raise ValueError("the token must be one line of ASCII text")
        self.token = self.read_token()
        self.tls()  # reports files that can't be used

    def locate(self, whole: str) -> None:
        """Sets all that depends on the address."""
        self.url = _without_secrets(whole)  # for messages
        try:
            bare = re.sub("://[^/]*@", "://", whole, count=1)  # a user and a password are ignored
            parts = urllib.parse.urlsplit(bare)
            self.host = parts.hostname or ""
            self.port = parts.port or (443 if parts.scheme == "https" else 80)
            if parts.scheme not in ("http", "https") or not self.host or parts.query or parts.fragment:
                raise ValueError
            if not re.fullmatch(r"(\[\S+]|[^\s:\[\]]+)(:\d*)?", parts.netloc):  # urlsplit overlooks spaces, and text beside brackets
                raise ValueError
        except ValueError:
            raise ValueError(f"{self.url!r} isn't the URL of a daemon: use http://HOST:PORT") from None
        self.path = parts.path
        self.https = parts.scheme == "https"
        self.loopback = _is_loopback(self.host)
        self.upgraded = False  # whether the daemon has asked for https, although the URL says http
        self._tls: ssl.SSLContext | None = None

    def fallback(self, url: str) -> _Daemon:
        """Another daemon, which gets the token and the certificates of this one. Raises ValueError for a malformed URL."""
        other = copy.copy(self)
        other.locate(url.rstrip("/"))
        return other

    def _find_token_file(self) -> str | None:
        if self._given_token or not self._is_usual:
            return None
        if not self._token_file and not self._cert_file and self._is_default:
            return next((one for one in _DEFAULT_TOKEN_FILES if os.access(one, os.R_OK)), None)
        return self._token_file

    def must_check_owner(self) -> bool:
        """Whether it has found its token by itself, and no certificate proves who the daemon on this host is."""
        return not self._given_token and not self._token_file and self.loopback and not self.https and sys.platform == "linux"

    def current_token(self) -> str:
        """Changes to a new token before the old one is refused. A file that is unusable leaves the last one in use."""
        file = self._find_token_file()
        with contextlib.suppress(OSError, ValueError):
            if file and os.path.isfile(file) and time.time() - os.path.getmtime(file) > _TOKEN_SETTLED:  # a pipe can be read only once
                self.token = self.read_token()
        return self.token

    def read_token(self) -> str:
        file = self._find_token_file()
        if not file:
            return self._given_token
        with _naming(file), open(file, "rb") as source:
            text = source.read(10_000).strip()
        if not re.fullmatch(b"[!-~]+", text):
            raise ValueError(f"{file} must contain one line with a token, saved as UTF-8 without a byte order mark")
        return text.decode()

    def tls(self) -> ssl.SSLContext:
        if not isinstance(self._tls, ssl.SSLContext):  # also once gevent has patched, as the old one's sockets would block all greenlets
            self._tls = self._tls_context()
        return self._tls

    def _tls_context(self) -> ssl.SSLContext:
        ca_file = self._ca_file or self._usual_ca_file
        if not self.https and not ca_file:
            # Used only if a daemon on loopback asks for https. It is checked no more than it would be without TLS.
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        else:
            with _naming(ca_file or "the system's certificates"):
                context = ssl.create_default_context(cafile=ca_file)
            if self._usual_ca_file and not self._ca_file and not self._is_usual:
                context.load_default_certs()  # the environment's CA may be for other daemons than this one
            context.check_hostname = not self.loopback  # the certificate may name only the address that other hosts use
        if bool(self._cert_file) != bool(self._key_file):
            raise ValueError("set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together")
        if self._cert_file:
            with _naming(f"{self._cert_file} and {self._key_file}"):
                context.load_cert_chain(self._cert_file, self._key_file, password="")  # never prompts
        return context


def _daemon_wait(default: float) -> float:
    """The seconds for which to wait for a daemon that is away or starting."""
    text = os.environ.get("RING_DAEMON_WAIT", "").strip()
    if not text:
        return default
    part = r"(\d+(?:\.\d*)?|\.\d+)(ms|s|m|h)"
    if not re.fullmatch(f"0|({part})+", text):
        raise ValueError(f'RING_DAEMON_WAIT must be a duration such as 90s or 5m, but is "{text}"')
    return sum(float(number) * _SECONDS_OF_UNIT[unit] for number, unit in re.findall(part, text))


def _whole_url(text: str) -> str:
    text = text.strip() or _DEFAULT_URL
    return (text if "://" in text else "http://" + text).rstrip("/")


def _without_secrets(url: str) -> str:
    """Hides what may be a password, or a token in the query. The URL may be invalid."""
    return re.sub(r"(?s)\?.*=.*", "?***", re.sub(r"(?s)^(\w+://)?.*@", r"\1***@", url))


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


@contextlib.contextmanager
def _naming(file: str) -> Iterator[None]:
    """Puts the name of a file into errors, because the module ssl leaves it out."""
    try:
        yield
    except OSError as error:
        raise type(error)(error.errno, f"can't use {file}: {error.strerror}") from None
