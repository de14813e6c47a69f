"""The benchmark of the data lake."""
