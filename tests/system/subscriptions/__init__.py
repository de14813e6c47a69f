"""Subscriptions as other programs use them. run.py runs these tests."""
