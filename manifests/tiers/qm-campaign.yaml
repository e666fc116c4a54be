# Source of the tier manifest of QM Campaign. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: qm-campaign
audience: Large-scale quantum
support: "Campaign: named team, around the clock, answer within one hour."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: true
  license: true
