#ifndef DAYBOOK_CAPTURE_TESTS_PARCEL_DATABASE_H_
#define DAYBOOK_CAPTURE_TESTS_PARCEL_DATABASE_H_

#include "daybook/capture/internal/database.h"

namespace daybook::capture {

// The tables of a depot as the source of the parcels in app/tests/parcel.h: a database with keys of both types.
const Database& Depot();

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_TESTS_PARCEL_DATABASE_H_
