/** The parts of the lab that only tests and benchmarks use. */
module dev.sluice.scenarios {
  requires transitive dev.sluice.lab;
  requires dev.sluice.linux;

  exports dev.sluice.scenarios;
}
