"""./dev bench peers: other event stores and frameworks do the same work as Daybook, in turn with it.

sides.py describes them, programs.py builds them, running.py starts them, and report.py compares the figures. The
stores' programs are in src/bin, and the frameworks' are in java.
"""
