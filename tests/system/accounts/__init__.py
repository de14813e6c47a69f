"""System tests of examples/accounts."""
