"""The demo of the data lake."""
