"""The stand-ins around the Account Details service, and the demo that runs them."""
