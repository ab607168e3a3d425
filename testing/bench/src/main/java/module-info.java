/**
 * The benchmarks and the pairwise test, which {@code ./dev bench} runs. See
 * docs/development/benchmarks.md.
 */
module dev.sluice.bench {
  requires dev.sluice.config;
  requires dev.sluice.lvs;
  requires dev.sluice.sync;
  requires dev.sluice.plane.xdp;
  requires dev.sluice.linux;
  requires dev.sluice.lab;
  requires dev.sluice.scenarios;
  requires static transitive org.jspecify;
}
