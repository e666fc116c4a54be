# Source of the tier manifest of PRO. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: pro
audience: Professional production
support: "Professional: e-mail, answer within one working day."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: true
  license: true
