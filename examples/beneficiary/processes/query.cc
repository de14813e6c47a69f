// beneficiary-query: the read models of the Beneficiary service, from its events topics.
#include "beneficiary/domain/topics.h"
#include "beneficiary/processes/beneficiary_app.h"
#include "daybook/topics/query_program.h"

int main(int argc, char** argv) {
  return daybook::topics::RunQueries(
      argc, argv,
      {.program = "beneficiary-query",
       .about = "Serves queries about the beneficiaries of clients, from the event topics.",
       .version = BENEFICIARY_VERSION,
       .env_prefix = "QUERY"},
      beneficiary::BeneficiaryApp(),
      {.events_topics = {beneficiary::kBeneficiaryEvents, beneficiary::kClientEvents},
       .captured = "bos",
       .writes_note = "beneficiary-command neither screens these writes nor writes them back to BOS. Run beneficiary "
                      "as the command side for both."});
}
