"""Revision 4 of the protocol, as far as it differs from the next in what it sends again."""
