"""Hides the passwords of URLs in a text that is shown or logged."""

import re

# Up to the last @ of the word, because people write an @ or / in a password without encoding it.
_USER_INFO = re.compile(r"(://[^\s:/@]*:)(?!\d+/)\S*@", re.ASCII)
_SECRET_PARAMETER = re.compile(r"(?i)([?&;](?:password|passwd|pass|pwd|token|secret|key|api_?key|access_token)=)[^\s&;]+", re.ASCII)


def _masked(text: str) -> str:
    return _SECRET_PARAMETER.sub(r"\1***", _USER_INFO.sub(r"\1***@", text))
