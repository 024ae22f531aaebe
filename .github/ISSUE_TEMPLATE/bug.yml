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
      label: Settings and logs
      description: Give the flags and the members' logs.
      render: text
  - type: textarea
    id: bundle
    attributes:
      label: State of the cluster
      description: >
        Run `actor-etcd diagnose --bundle bundle.json` with etcdctl's endpoints and credentials, and attach the file.
        It has the members' names, addresses, versions, status and metrics, and an arbiter's address and prefix, but no keys, values or secrets.
