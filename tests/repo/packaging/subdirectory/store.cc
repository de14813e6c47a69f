// Stores a row in the directory that the argument names, and prints it after opening the directory again.
#include <iostream>

#include "daybook/store/rocks/rocks_key_value.h"

int main(int /*count*/, char** arguments) {
  namespace store = daybook::store;
  {
    const auto rows = store::OpenRocksKeyValue({.path = arguments[1]}).value();
    store::WriteBatch batch;
    batch.Put(rows->OpenTable("meters").value(), "cellar", "42 kWh");
    if (!rows->Write(batch, store::Durability::kSynced).ok()) return 1;
  }
  const auto rows = store::OpenRocksKeyValue({.path = arguments[1]}).value();
  std::cout << rows->Get(rows->OpenTable("meters").value(), "cellar").value().value_or("nothing") << "\n";
  return 0;
}
