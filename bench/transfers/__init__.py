"""./dev bench transfers: the example `transfers` under load.

services.py starts the service, one process or several. steps.py finds the rates, and measures each with a load of its
own (main.cc). report.py prints the figures. long_run.py keeps one rate for many minutes.
in_process.py measures without HTTP (engine_main.cc), and cluster.py on several instances.
"""
