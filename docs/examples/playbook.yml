# Sets up a cluster of Debian or Ubuntu hosts. Run it again to add the hosts that are new in the inventory, or with a later package to upgrade.
#
#   ansible-playbook -i inventory playbook.yml -e package=ring-daemon_VERSION_amd64.deb
#
# The group "ring" lists the hosts by names or addresses at which they reach each other. Add new ones at its end. The first three vote.
# A host that is down is left out. Run the playbook again when it is back.
# Once there is a cluster, one of its hosts must be up. Otherwise the new hosts begin a second cluster.
- name: Find the hosts that are up, and those that are in the cluster
  hosts: ring
  become: true
  gather_facts: false
  tasks:
    - name: Look for the files of init
      ansible.builtin.stat: {path: /etc/ring-daemon/init.state}
      register: state
      ignore_unreachable: true

    - name: Note that it is up
      when: state.stat is defined
      ansible.builtin.group_by: {key: ring_up}
      changed_when: false

    - name: Note that it is in the cluster
      when: state.stat.exists | default(false)
      ansible.builtin.group_by: {key: ring_members}
      changed_when: false

- name: Set up, grow or upgrade ring-daemon
  hosts: ring:&ring_up
  become: true
  gather_facts: false
  serial: 1 # most voters stay up, and a failure stops the rollout
  vars:
    first: "{{ groups.ring | select('in', groups.ring_members | default(groups.ring_up)) | first }}"
  tasks:
    - name: Copy the package
      ansible.builtin.copy: {src: "{{ package }}", dest: /var/cache/ring-daemon.deb, mode: "0644"}

    - name: Install it, which restarts the daemon
      ansible.builtin.apt: {deb: /var/cache/ring-daemon.deb}

    - name: Begin the cluster, or update its seeds
      when: inventory_hostname == first
      ansible.builtin.shell: # grep keeps the token out of Ansible's log
        cmd: set -o pipefail; ring-daemon init --keep --hosts={{ groups.ring | join(',') | quote }} | grep -v ^ring1-
        executable: /bin/bash
      register: begun
      changed_when: "'Nothing has changed' not in begun.stdout"

    - name: Read the join token
      when: inventory_hostname != first
      delegate_to: "{{ first }}"
      ansible.builtin.command: ring-daemon init --print-token
      register: token
      changed_when: false
      no_log: true

    - name: Join the cluster
      when: inventory_hostname != first
      ansible.builtin.command: {cmd: ring-daemon init --keep --join --wait=2m, stdin: "{{ token.stdout }}"}
      register: joined
      changed_when: "'Nothing has changed' not in joined.stdout | default('')"
      failed_when: false
      no_log: true

    - name: Say why it failed
      when: inventory_hostname != first and joined.rc != 0
      ansible.builtin.fail: {msg: "{{ joined.stderr }}"}

    - name: Wait until it is ready
      ansible.builtin.uri: {url: "http://127.0.0.1:7980/ready", use_proxy: false}
      register: ready
      until: ready.status == 200
      retries: 60
      delay: 2
