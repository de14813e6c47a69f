"""./dev bench creates: the Beneficiary service creates beneficiaries over REST.

load_main.cc sends the requests. The floor is bench/floors/bare_beneficiary_main.cc. report.py prints the figures.
"""
