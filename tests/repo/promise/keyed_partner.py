"""The validator and the bank of the kept accounts."""

from examples.accounts.demo.partner import Faults, Partner


class KeyedPartner(Partner):
    """Is down at first, and notes the path and the idempotency key of each call."""

    def __init__(self):
        self.calls = set()
        super().__init__()
        self.faults = Faults(down=1)

    def respond(self, path, key, request):
        self.calls.add((path, key))
        return super().respond(path, key, request)
