# Source of the tier manifest of PRO. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: pro
audience: Professional production
support: "Professional: e-mail, answer within one working day."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: true
  license: true
