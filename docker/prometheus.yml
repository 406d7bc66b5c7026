global:
  scrape_interval: 5s
  evaluation_interval: 5s

scrape_configs:
  - job_name: hypertoken
    authorization:
      credentials_file: /run/secrets/admin-token
    dns_sd_configs:
      # Docker's DNS returns all containers of a service, so peers that are added later are discovered too.
      - names: [relay1, relay2, peer]
        type: A
        port: 9100
        refresh_interval: 5s
    relabel_configs:
      - source_labels: [__meta_dns_name]
        target_label: service
