# Source of the tier manifest of Basic. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: basic
audience: Small production, startups
support: "Standard: e-mail, answer within two working days."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: false
  license: true
