---
- name: Install sluice
  ansible.builtin.package:
    name: sluice
  tags: sluice_install

- name: Start sluice
  ansible.builtin.service:
    name: sluice
    state: started
    enabled: true
  tags: sluice_install

- name: Copy the key
  ansible.builtin.copy:
    src: "{{ sluice_key }}"
    dest: "{{ sluice_key_path }}"
    mode: "0600"
  diff: false

# Not over sluice.conf: a refused file must not be there at the next boot.
- name: Copy the configuration
  ansible.builtin.template:
    src: "{{ sluice_config }}"
    dest: /etc/sluice/sluice.conf.ansible
    mode: "0600"

- name: Compare it with the installed file and the running configuration
  ansible.builtin.shell: cmp -s /etc/sluice/sluice.conf.ansible /etc/sluice/sluice.conf && sluice diff
  register: sluice_difference
  changed_when: false
  failed_when: false
  check_mode: false

- name: Apply it
  ansible.builtin.command: sluice apply /etc/sluice/sluice.conf.ansible
  when: sluice_difference.rc != 0
  register: sluice_applied
  changed_when: sluice_applied.rc == 0
  failed_when: sluice_applied.rc != 0 and 'gets no adverts' not in sluice_applied.stderr

# A new director refuses the file until the master has it and sends it adverts.
- name: Apply it on the directors that had to wait for the others
  ansible.builtin.command: sluice apply /etc/sluice/sluice.conf.ansible
  delegate_to: "{{ item }}"
  loop: "{{ ansible_play_hosts_all }}"
  when:
    - inventory_hostname == ansible_play_hosts_all | last
    - hostvars[item].sluice_applied.rc | default(0) != 0
  changed_when: true
