name: Bug report
description: ActorEtcd gives a wrong result, fails, or differs from its manual or from etcd.
body:
  - type: markdown
    attributes:
      value: >
        Report a vulnerability privately, as SECURITY.md describes. If data may be lost, copy every member's data
        directory before you change anything. Remove passwords, tokens and private keys from what you paste.
  - type: textarea
    id: outcome
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can it be reproduced?
      description: For a failed spec, give its name and the seed that it printed.
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: Give the output of `actor-etcd --version` or the package's version, the system, and the client.
      render: text
    validations:
      required: true
  - type: textarea
    id: cluster
    attributes:
      label: Settings, status and logs
      description: Give the flags, the output of `etcdctl endpoint status --cluster -w table`, and the members' logs.
      render: text
