"""Overload over REST and gRPC."""
