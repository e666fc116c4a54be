# Brings the hosts of the group "hypersync" to the state that these variables describe, and supports --check.
#
#   hypersync_installer   the vendor's hyper-install on this machine; it is copied to hosts that have none yet
#   hypersync_settings    the keys of install.yaml, such as tier, license, registry, channel or release
#   hypersync_files       the files on this machine that those settings name, such as the license, a CA or a bundle
#   hypersync_cluster     true to found a cluster on the group's first host, and join the others to it
#   hypersync_init_flags  further flags for founding, such as [--expect, "4"]
- name: HyperSync
  hosts: hypersync
  become: true
  gather_facts: false
  vars:
    root: "{{ hypersync_settings.root | default('/var/lib/hypersync') }}"
    founder: "{{ groups['hypersync'] | first }}"
    joins: "{{ hypersync_cluster | default(false) | bool and inventory_hostname != founder }}"
    founding: "{{ ['--init'] + hypersync_init_flags | default([]) if hypersync_cluster | default(false) | bool else [] }}"
    invitation_file: /etc/hypersync/invitation.txt
    installer: "{{ [root + '/bin/hyper-install'] if kept.stat.exists else ['sh', staged.path + '/hyper-install'] }}"
    shared_flags: "{{ ['--config', staged.path + '/install.yaml', '--output', 'json', '--wait', '10m'] }}"
    install_command: "{{ installer + shared_flags + (['--dry-run'] if ansible_check_mode else []) }}"

  tasks:
    - name: Stage the settings, apply them and clean up
      block:
        # The installation keeps what it needs, so the files are temporary. A check needs them too.
        - name: Stage the settings
          check_mode: false
          diff: false
          block:
            - name: Look for an installation
              ansible.builtin.stat:
                path: "{{ root }}/bin/hyper-install"
              register: kept

            - name: Make a private directory
              ansible.builtin.tempfile:
                state: directory
              register: staged
              changed_when: false

            - name: Write install.yaml
              ansible.builtin.copy:
                content: "{{ hypersync_settings | to_nice_yaml }}"
                dest: "{{ staged.path }}/install.yaml"
                mode: "0600"
              changed_when: false

            - name: Copy the files that it names
              ansible.builtin.copy:
                src: "{{ item }}"
                dest: "{{ staged.path }}/"
                mode: "0600"
              loop: "{{ hypersync_files | default([]) }}"
              changed_when: false

            - name: Copy the installer
              ansible.builtin.copy:
                src: "{{ hypersync_installer }}"
                dest: "{{ staged.path }}/hyper-install"
                mode: "0700"
              when: not kept.stat.exists
              changed_when: false

        # Exit code 2 means that a required release was installed, and that a later run goes on from it.
        - name: Install, or found the cluster
          ansible.builtin.command:
            argv: "{{ install_command + founding }}"
          when: not joins
          check_mode: false
          register: installed
          changed_when: installed.rc in [0, 2] and (installed.stdout | from_json).changed
          failed_when: installed.rc not in [0, 2]

        # A host keeps its used invitation, by which a repeated --join recognizes the cluster.
        - name: Join the cluster
          when: joins
          block:
            - name: Look for an invitation
              ansible.builtin.stat:
                path: "{{ invitation_file }}"
              register: invited

            - name: Invite the host
              ansible.builtin.command:
                argv: ["{{ root }}/bin/hypersync", invite, --expires, 1h]
              delegate_to: "{{ founder }}"
              when: not invited.stat.exists
              register: invitation
              changed_when: true
              no_log: true

            - name: Make the invitation's directory
              ansible.builtin.file:
                path: "{{ invitation_file | dirname }}"
                state: directory
                mode: "0755"
              when: not invited.stat.exists

            - name: Hand over the invitation
              ansible.builtin.copy:
                content: "{{ invitation.stdout | default('') }}\n"
                dest: "{{ invitation_file }}"
                mode: "0600"
              when: not invited.stat.exists
              no_log: true

            - name: Install what the cluster runs, and join it
              ansible.builtin.command:
                argv: "{{ install_command + ['--join', invitation_file] }}"
              when: invited.stat.exists or not ansible_check_mode
              check_mode: false
              register: joined
              changed_when: joined.rc == 0 and (joined.stdout | from_json).changed

      always:
        # The invitation may have expired by the next run, which then gets a new one.
        - name: Remove an invitation that has failed
          ansible.builtin.file:
            path: "{{ invitation_file }}"
            state: absent
          when: joined is defined and joined is failed and not invited.stat.exists

        - name: Remove the staged settings
          ansible.builtin.file:
            path: "{{ staged.path }}"
            state: absent
          when: staged.path is defined
          check_mode: false
          diff: false
          changed_when: false
