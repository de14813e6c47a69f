"""The tests of daybook-lake."""
