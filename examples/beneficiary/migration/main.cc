// The program `beneficiary`: the service and its migration from BOS. Its settings choose each process's role.
#include "beneficiary/deployment.h"
#include "beneficiary/migration/client_topics.h"
#include "beneficiary/migration/migration.h"
#include "beneficiary/service.h"
#include "beneficiary/topics.h"

int main(int argc, char** argv) {
  daybook::App app(beneficiary::ProgramInfo());
  beneficiary::DeclareService(app);
  beneficiary::AddDeployment(app, beneficiary::WithClientTopics(beneficiary::BeneficiaryTopics()));
  beneficiary::AddMigration(app);
  return app.Main(argc, argv);
}
