# Sets up a cluster with mTLS and auth, and adds or removes members until it matches the inventory. A second run
# changes nothing. The hosts need systemd, and for the npm package (.tgz) also Node.js and npm.
#
# A rerun completes an interrupted run, so no task may depend on what an earlier one changed in the same run. Instead,
# kvorum.installed records the installed package, and kvorum.started the files that the member last started with.
#
#   ansible-playbook -i inventory.yml playbook.yml -e kvorum_package=/path/to/kvorum-VERSION-linux-x64.tar.gz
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

    - name: Check for an installed package
      ansible.builtin.command: kvorum --version
      register: installed
      changed_when: false
      failed_when: false

    - name: Read the checksum of the package
      ansible.builtin.stat:
        path: /usr/local/lib/kvorum.tgz
      register: package

    - name: Check which package was installed
      ansible.builtin.stat:
        path: /usr/local/lib/kvorum.installed
      register: installed_record

    - name: Install
      when: >-
        installed.rc != 0
        or installed_record.stat.checksum | default('') != package.stat.checksum | hash('sha1')
      block:
        # A failed installation may damage the previous package, which a rollback must then install again.
        - name: Forget the previous package
          ansible.builtin.file:
            path: /usr/local/lib/kvorum.installed
            state: absent

        - name: Install the archive
          when: kvorum_package.endswith('.tar.gz')
          vars:
            # Each archive has its own directory, so that the running member keeps its files.
            directory: /usr/local/lib/kvorum/{{ package.stat.checksum }}
          block:
            - name: Create the archive's directory
              ansible.builtin.file:
                path: "{{ directory }}"
                state: directory
                mode: "0755"

            - name: Unpack the archive
              ansible.builtin.unarchive:
                src: /usr/local/lib/kvorum.tgz
                remote_src: true
                dest: "{{ directory }}"
                extra_opts: [--strip-components=1, --no-same-owner]

            # An archive for another architecture must not replace the programs.
            - name: Check that the archive runs here
              ansible.builtin.command: "{{ directory }}/bin/kvorum --version"

            - name: Link the programs
              ansible.builtin.file:
                src: "{{ directory }}/bin/{{ item }}"
                dest: /usr/local/bin/{{ item }}
                state: link
                force: true
                follow: false
              loop: [kvorum, kvorumctl]

        - name: Install with npm
          when: not kvorum_package.endswith('.tar.gz')
          block:
            # A package that needs a later Node.js must not replace the programs.
            - name: Check that the package supports this Node.js
              ansible.builtin.command: npm install --global --engine-strict --dry-run /usr/local/lib/kvorum.tgz
              changed_when: false

            # npm does not overwrite links that it did not create.
            - name: Unlink an archive's programs
              ansible.builtin.command: find /usr/local/bin -maxdepth 1 -lname '/usr/local/lib/kvorum/*' -delete

            - name: Locate the global packages
              ansible.builtin.command: npm root --global
              register: npm_root
              changed_when: false

            # npm moves the previous package aside, and fails with ENOTEMPTY if a killed npm has left it there.
            - name: Find what an interrupted installation left behind
              ansible.builtin.find:
                paths: "{{ npm_root.stdout_lines }}"
                patterns: .kvorum-*
                hidden: true
                file_type: directory
              register: leftovers

            - name: Delete what it left behind
              ansible.builtin.file:
                path: "{{ item }}"
                state: absent
              loop: "{{ leftovers.files | map(attribute='path') }}"

            - name: Install the package
              ansible.builtin.command: npm install --global /usr/local/lib/kvorum.tgz

            - name: Check that the package runs here
              ansible.builtin.command: kvorum --version
              changed_when: false

        - name: Record the installed package
          ansible.builtin.copy:
            content: "{{ package.stat.checksum }}"
            dest: /usr/local/lib/kvorum.installed
            mode: "0644"

    - name: Check for a member
      ansible.builtin.stat:
        path: "{{ item.path }}"
      loop:
        - { path: /var/lib/kvorum/data/joined/settings.json }
        - { path: /var/lib/kvorum/data/init.json }
      register: member

    # init.json remains after an interrupted `kvorum init`, whose member cannot start until init has run again.
    - name: Decide whether the host has a member
      ansible.builtin.set_fact:
        has_member: "{{ member.results[0].stat.exists and not member.results[1].stat.exists }}"

    - name: Create the cluster
      ansible.builtin.command: >-
        kvorum init --name {{ inventory_hostname | quote }} --advertise-address {{ kvorum_address | quote }} -w json
      when:
        - inventory_hostname == kvorum_admin
        - groups.kvorum | map('extract', hostvars, 'has_member') is not any
      register: init
      changed_when: (init.stdout | from_json).changed

    # A member is ready only once it has a quorum, so the existing members must start together.
    - name: Start the existing members
      ansible.builtin.systemd_service:
        name: kvorum
        enabled: true
        state: started
        daemon_reload: true
      when: has_member or init is changed

# The others could not be spared while such a member waits for the files that repair it.
- name: Find the members that do not serve
  hosts: kvorum
  become: true
  gather_facts: false
  vars:
    url_host: &url_host "{{ '[%s]' % kvorum_address if ':' in kvorum_address else kvorum_address }}"
  tasks:
    - name: Check whether the member serves
      ansible.builtin.command: &check_health >-
        kvorumctl --context kvorum --endpoints https://{{ url_host }}:2379 endpoint health
      delegate_to: "{{ kvorum_admin }}"
      when: has_member
      register: health
      changed_when: false
      failed_when: false

    - name: Put the member first unless it serves
      ansible.builtin.group_by:
        key: "{{ 'kvorum_failing' if health.rc | default(0) != 0 else 'kvorum_other' }}"
      changed_when: false

- name: Join or restart one member at a time
  hosts: "{{ groups.kvorum_failing | default([]) + ['kvorum'] }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    # The context that init writes lists only the first member.
    kvorumctl: &kvorumctl >-
      kvorumctl --context kvorum -o json --endpoints
      {{ groups.kvorum | map('extract', hostvars, 'kvorum_address')
         | map('regex_replace', '^(.*:.*)$', '[\1]')
         | map('regex_replace', '^(.*)$', 'https://\1:2379') | join(',') | quote }}
    url_host: *url_host
    # Unlike checksums, these also reveal a change that was rolled back after the member had started with it.
    file_times: "{{ files.results | map(attribute='stat.mtime') | join(' ') }}"
  tasks:
    - name: Read when the member's files changed
      ansible.builtin.stat:
        path: "{{ item.path }}"
      loop:
        - { path: /usr/local/lib/kvorum.installed }
        - { path: /etc/systemd/system/kvorum.service }
        - { path: /etc/kvorum/kvorum.conf.yml }
      register: files

    - name: Check which files the member started with
      ansible.builtin.stat:
        path: /usr/local/lib/kvorum.started
      register: started_record

    - name: Join the cluster
      when: not has_member and init is not changed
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
              --advertise-client-urls=https://{{ url_host }}:2379
              --initial-advertise-peer-urls=https://{{ url_host }}:2380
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
          ansible.builtin.file: &delete_token
            path: /etc/kvorum/join.env
            state: absent

    - name: Delete the token of an interrupted run
      ansible.builtin.file: *delete_token

    - name: Restart the member with its new files
      when: has_member and started_record.stat.checksum | default('') != file_times | hash('sha1')
      block:
        - name: Check whether the member serves now
          ansible.builtin.command: *check_health
          delegate_to: "{{ kvorum_admin }}"
          register: health
          changed_when: false
          failed_when: false

        # A member that does not serve has nothing to lose, and fewer than three can never spare one.
        - name: Wait until the cluster can spare the member
          ansible.builtin.command: "{{ kvorumctl }} member ok-to-stop {{ inventory_hostname | quote }} --wait"
          delegate_to: "{{ kvorum_admin }}"
          when:
            - health.rc == 0
            - groups.kvorum | map('extract', hostvars, 'has_member') | select | list | length >= 3
          changed_when: false

        - name: Restart the member
          ansible.builtin.systemd_service:
            name: kvorum
            state: restarted

    - name: Wait until the member is a voter and has caught up
      ansible.builtin.command: "{{ kvorumctl }} member wait {{ inventory_hostname | quote }}"
      delegate_to: "{{ kvorum_admin }}"
      changed_when: false

    - name: Record the files that the member started with
      ansible.builtin.copy:
        content: "{{ file_times }}"
        dest: /usr/local/lib/kvorum.started
        mode: "0644"

    - name: Find the archives that the member no longer runs
      ansible.builtin.find:
        paths: /usr/local/lib/kvorum
        file_type: directory
        excludes: "{{ package.stat.checksum }}"
      when: kvorum_package.endswith('.tar.gz')
      register: old_archives

    - name: Delete those archives
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ old_archives.files | default([]) | map(attribute='path') }}"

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
