add_subdirectory(payee)
add_subdirectory(beneficiary)
add_subdirectory(archive)
add_subdirectory(transfers)
add_subdirectory(accounts)
add_subdirectory(mongo_outbox)
add_subdirectory(consolidation)
add_subdirectory(embedding EXCLUDE_FROM_ALL)  # for the linters; its test builds it against the installed package
