/**
 * Generates random fault scenarios for the simulator, and checks the cluster's invariants while
 * they run. The command is {@code ./dev sim}. The module is not part of the released package.
 */
module dev.sluice.invariants {
  requires dev.sluice.sim;
}
