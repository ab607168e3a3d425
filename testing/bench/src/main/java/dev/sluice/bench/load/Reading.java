package dev.sluice.bench.load;

/**
 * The counters of a balancer at one moment, or their growth in a period. Times are in seconds.
 *
 * @param seconds the time of the clock
 * @param master the CPU time of the master's daemon, or of a single proxy
 * @param backup the CPU time of the backup's daemon
 * @param bpf the time in the BPF programs of both directors
 * @param masterMegabytes resident memory; of a period, that at its end
 */
record Reading(
    double seconds,
    long connections,
    double master,
    double backup,
    double bpf,
    double masterMegabytes,
    double backupMegabytes) {

  Reading since(Reading before) {
    return new Reading(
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
