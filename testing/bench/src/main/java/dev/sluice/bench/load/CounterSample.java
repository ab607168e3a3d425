package dev.sluice.bench.load;

/**
 * A sample of a load balancer's counters, or the difference between two samples. Times are in
 * seconds.
 *
 * @param seconds the time of the sample, or the length of the period
 * @param master the CPU time of the master's daemon, or of a single proxy
 * @param backup the CPU time of the backup's daemon
 * @param bpf the time in the BPF programs of both directors
 * @param masterMegabytes the master's resident memory; for a period, the value at its end
 */
record CounterSample(
    double seconds,
    long connections,
    double master,
    double backup,
    double bpf,
    double masterMegabytes,
    double backupMegabytes) {

  CounterSample since(CounterSample before) {
    return new CounterSample(
        seconds - before.seconds,
        connections - before.connections,
        master - before.master,
        backup - before.backup,
        bpf - before.bpf,
        masterMegabytes,
        backupMegabytes);
  }

  long perSecond() {
    return Math.round(connections / seconds);
  }

  /** A CPU time as a percentage of one CPU. */
  double percent(double cpuSeconds) {
    return 100 * cpuSeconds / seconds;
  }

  double totalPercent() {
    return percent(master + backup + bpf);
  }

  double microsPerConnection() {
    return 1e6 * (master + backup + bpf) / connections;
  }

  double largerMegabytes() {
    return Math.max(masterMegabytes, backupMegabytes);
  }
}
