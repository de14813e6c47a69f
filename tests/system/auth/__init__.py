"""Tests of bearer tokens, rules by caller and admin roles."""
