#ifndef BENEFICIARY_DOMAIN_TOPICS_H_
#define BENEFICIARY_DOMAIN_TOPICS_H_

namespace beneficiary {

// The topics of the service if its sides are processes of their own. examples/beneficiary/docs/topics.md explains them
// to other teams. Readers set aside what they do not understand on "<topic>.dlq".

// From the gateway to the command service.
inline constexpr char kBeneficiaryCommands[] = "beneficiary.beneficiary.commands.v1";
inline constexpr char kClientCommands[] = "beneficiary.client.commands.v1";

// From the command service to everybody.
inline constexpr char kBeneficiaryEvents[] = "beneficiary.beneficiary.events.v1";
inline constexpr char kClientEvents[] = "beneficiary.client.events.v1";
inline constexpr char kBeneficiaryStates[] = "beneficiary.beneficiary.state.v1";
inline constexpr char kClientStates[] = "beneficiary.client.state.v1";

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_TOPICS_H_
