# Sets up a cluster with mTLS and auth, and adds or removes members until it matches the inventory. A second run
# changes nothing. The hosts need Node.js, npm and systemd.
#
#   ansible-playbook -i inventory.yml playbook.yml -e kvorum_package=/path/to/kvorum-VERSION.tgz
#
# Tested by `pnpm test deploy ansible`.

- name: Install Kvorum
  hosts: kvorum
  become: true
  gather_facts: false
  # A host that cannot be checked may have a member, so no new cluster must be created without it.
  any_errors_fatal: true
  tasks:
    - name: Copy the package and the unit
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ item.dest }}"
        mode: "0644"
        directory_mode: "0755"
      loop:
        - { src: "{{ kvorum_package }}", dest: /usr/local/lib/kvorum.tgz }
        - { src: ../kvorum.service, dest: /etc/systemd/system/ }
      register: files

    - name: Create the configuration directory
      ansible.builtin.file:
        path: /etc/kvorum
        state: directory
        mode: "0755"

    # The added line keeps a host without data from starting an empty cluster that has neither TLS nor auth.
    - name: Write the configuration file
      ansible.builtin.copy:
        content: |
          {{ lookup('ansible.builtin.file', '../kvorum.conf.yml') }}
          initial-cluster-state: existing
        dest: /etc/kvorum/kvorum.conf.yml
        mode: "0644"
      register: config

    - name: Check for an installed package
      ansible.builtin.command: kvorum --version
      register: installed
      changed_when: false
      failed_when: false

    - name: Install the package
      ansible.builtin.command: npm install --global /usr/local/lib/kvorum.tgz
      when: files.results[0] is changed or installed.rc != 0

    - name: Check for a member
      ansible.builtin.stat:
        path: /var/lib/kvorum/data/joined/settings.json
      register: member

    - name: Create the cluster
      ansible.builtin.command: >-
        kvorum init --name {{ inventory_hostname | quote }} --advertise-address {{ kvorum_address | quote }} -w json
      when:
        - inventory_hostname == kvorum_admin
        - groups.kvorum | map('extract', hostvars, ['member', 'stat', 'exists']) is not any
      register: init
      changed_when: (init.stdout | from_json).changed

    # A member is ready only once it has a quorum, so the existing members must start together.
    - name: Start the existing members
      ansible.builtin.systemd_service:
        name: kvorum
        enabled: true
        state: started
        daemon_reload: true
      when: member.stat.exists or init is changed

- name: Join or restart one member at a time
  hosts: kvorum
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    # The context that init writes lists only the first member.
    kvorumctl: &kvorumctl >-
      kvorumctl --context kvorum -o json --endpoints
      {{ groups.kvorum | map('extract', hostvars, 'kvorum_address')
         | map('regex_replace', '^(.*)$', 'https://\1:2379') | join(',') | quote }}
  tasks:
    - name: Join the cluster
      when: not member.stat.exists and init is not changed
      block:
        - name: Create an invitation
          ansible.builtin.command: "{{ kvorumctl }} member invite --name {{ inventory_hostname | quote }} --ttl 10m"
          delegate_to: "{{ kvorum_admin }}"
          register: invitation
          failed_when: false
          no_log: true

        - name: Report why there is no invitation
          ansible.builtin.fail:
            msg: "{{ invitation.stderr | default(invitation.msg) }}"
          when: invitation.rc != 0

        # Only root can read the file, whereas every user can read a command line.
        - name: Give the token to the service
          ansible.builtin.copy:
            content: >
              ETCD_JOIN={{ (invitation.stdout | from_json).token }}
              --advertise-client-urls=https://{{ kvorum_address }}:2379
              --initial-advertise-peer-urls=https://{{ kvorum_address }}:2380
            dest: /etc/kvorum/join.env
            mode: "0600"
          no_log: true

        - name: Start the new member
          ansible.builtin.systemd_service:
            name: kvorum
            enabled: true
            state: restarted
            daemon_reload: true
      always:
        - name: Delete the token
          ansible.builtin.file:
            path: /etc/kvorum/join.env
            state: absent

    - name: Restart the member with its new files
      ansible.builtin.systemd_service:
        name: kvorum
        state: restarted
      when: member.stat.exists and (files is changed or config is changed)

    - name: Wait until the member is a voter and has caught up
      ansible.builtin.command: "{{ kvorumctl }} member wait {{ inventory_hostname | quote }}"
      delegate_to: "{{ kvorum_admin }}"
      changed_when: false

    - name: Make the member a signer
      ansible.builtin.command: "{{ kvorumctl }} cert add-signer {{ inventory_hostname | quote }}"
      delegate_to: "{{ kvorum_admin }}"
      when: inventory_hostname in kvorum_signers
      register: signer
      changed_when: signer.rc == 0 and (signer.stdout | from_json).changed

- name: Remove members
  hosts: kvorum_removed:!kvorum
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kvorumctl: *kvorumctl
  tasks:
    # For a few seconds after a member starts, the cluster rejects removals as unhealthy.
    - name: Remove the member
      ansible.builtin.command: "{{ kvorumctl }} member remove --if-exists {{ inventory_hostname | quote }}"
      delegate_to: "{{ kvorum_admin }}"
      register: removal
      until: removal.rc == 0
      retries: 5
      delay: 2
      changed_when: removal.rc == 0 and (removal.stdout | from_json).changed

    - name: Say if the CA must be rotated
      ansible.builtin.debug:
        msg: "{{ (removal.stdout | from_json).rotateCa.message }}"
      when: (removal.stdout | from_json).rotateCa is defined

    - name: Disable the service, and keep its data
      ansible.builtin.systemd_service:
        name: kvorum
        enabled: false
        state: stopped
      ignore_unreachable: true
