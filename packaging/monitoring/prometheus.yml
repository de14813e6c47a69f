# What Prometheus needs to watch the Beneficiary service, with the ports of /etc/beneficiary. Copy the
# jobs and rule_files into your own configuration, and put in your machines. The roles share one program, so
# only the job tells them apart.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: beneficiary-gateway
    static_configs: [{targets: ["127.0.0.1:9094"]}]
  - job_name: beneficiary
    static_configs: [{targets: ["command-1:9091"]}]
  - job_name: beneficiary-query
    static_configs: [{targets: ["127.0.0.1:9091"]}]
  - job_name: beneficiary-switch
    static_configs: [{targets: ["127.0.0.1:8071"]}]
