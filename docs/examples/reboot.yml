# Reboots the hosts of the group "ring" one after the other, and moves their work away first.
#
#   ansible-playbook -i inventory reboot.yml
#
# It stops at the first host that isn't healthy, before or after its reboot. If that host is still drained, repair it, and then run
# "ring-daemon drain --undo" there.
- name: Reboot one host after the other
  hosts: ring
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Check that the cluster is healthy
      ansible.builtin.command: ring-daemon status
      changed_when: false

    - name: Move the work to other hosts
      ansible.builtin.command: ring-daemon drain --safe

    - name: Reboot
      ansible.builtin.reboot:

    - name: Let the host take work again
      ansible.builtin.command: ring-daemon drain --undo --safe
      register: undone
      until: undone.rc == 0
      retries: 30
      delay: 4

    - name: Wait until the cluster is healthy again
      ansible.builtin.command: ring-daemon status
      register: health
      changed_when: false
      until: health.rc == 0
      retries: 45
      delay: 4
