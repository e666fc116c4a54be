# Source of the tier manifest of QM Venture. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: qm-venture
audience: Quantum-grade venture
support: "Venture: named engineer, around the clock, answer within two hours."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: true
  license: true
