# The inventory for playbook.yml. A host's name becomes its member name.
kvorum:
  hosts:
    m1: { ansible_host: 10.0.0.1 }
    m2: { ansible_host: 10.0.0.2 }
    m3: { ansible_host: 10.0.0.3 }

# Move a host here to remove its member. The host may be down.
kvorum_removed:
  hosts: {}

all:
  vars:
    # The host with the admin's certificate. `kvorum init` runs there if no host has a member yet.
    kvorum_admin: m1
    # The members that hold the CA key. With two, renewals and invitations survive the loss of one.
    kvorum_signers: "{{ groups.kvorum[:2] }}"
    # The address at which clients and the other members reach a host.
    kvorum_address: "{{ ansible_host }}"
