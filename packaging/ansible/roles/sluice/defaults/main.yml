---
# A template of the file with the cluster block, the same for all directors.
sluice_config: sluice.conf
# A file made by 'sluice sync-key', and where the cluster block expects it.
sluice_key: sync.key
sluice_key_path: /etc/sluice/sync.key
