"""Subscriptions as other programs use them. __main__.py runs these tests."""
