# Source of the tier manifest of Basic. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: basic
audience: Small production, startups
support: "Standard: e-mail, answer within two working days."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: false
  license: true
