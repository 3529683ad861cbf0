"""The release of the library, and the protocol that it needs of a server."""

VERSION = "0.26.0"
PROTOCOL = 1
