/** Random stories for the simulator, and their judge: {@code ./dev sim}. */
module dev.sluice.invariants {
  requires dev.sluice.sim;
}
