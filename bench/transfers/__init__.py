"""./dev bench transfers: the example `transfers` under load.

steps.py finds the rates, and measures each with a load of its own (main.cc). cluster.py does so on several instances.
report.py prints the figures. long_run.py keeps one rate for many minutes, and in_process.py measures without HTTP
(engine_main.cc). With --kafka, the load's banks are those of kafka_banks.cc.
"""
