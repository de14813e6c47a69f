"""Scripts that write a release's data for kept/, with that release's programs.

usage: python3 -m tests.repo.promise.recorders.NAME FOLDER PROGRAM…
"""
