add_subdirectory(payee)
add_subdirectory(beneficiary)
add_subdirectory(transfers)
add_subdirectory(accounts)
