# Reads the metrics of Ottla on this machine. Write the addresses of your nodes and Connect workers into `targets`.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: ottla
    static_configs:
      - targets: ["localhost:8080"]
