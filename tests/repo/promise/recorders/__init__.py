"""Scripts that write a release's data for kept/, with the programs of the release build.

usage: python3 -m tests.repo.promise.recorders.NAME FOLDER
"""
