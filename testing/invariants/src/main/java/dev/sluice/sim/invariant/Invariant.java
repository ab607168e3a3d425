package dev.sluice.sim.invariant;

/**
 * The properties that a cluster must have in every simulator run;
 * docs/development/simulator.md#invariants has the details. {@link #RECOVERY} is a liveness
 * property. The others are safety properties, which a single moment can violate, except that {@link
 * #JUDGE} stands for an exception in the simulator itself. The constants' names appear in the
 * simulator's output.
 */
public enum Invariant {
  CLIENTS("no client fails or stalls, except in the window of a fault that makes it unavoidable"),
  SERVERS(
      "a server gets new clients if it is healthy and no order takes it out, and none otherwise"),
  RECHECK(
      "a director that was cut off uses its servers again without waiting for a round of checks"),
  REDISPATCH(
      "only failing servers are paused, at most half, and one that dies alone costs no new connection"),
  HANDOVER("a planned handover goes only to a director that can serve the connections"),
  DIRECTOR_DRAIN("the drain of a director that announces succeeds only when its clients have left"),
  READINESS("no director preempts a living master, or begins to announce, before it is ready"),
  RECOVERY("once the faults have stopped, each address is served and the cluster comes to rest"),
  SENDERS("only a director that serves a connection, or hands it over, sends it to its peers"),
  PROVIDER("only a master takes a floating address, by one call at a time, within the rate limit"),
  DELIVERY(
      "a director preempts only if it can move the floating address, gives way if it cannot, and stops only after the move"),
  TRUTH("what a director reports agrees with what happens to packets"),
  MACHINES(
      "directors that are also servers accept each other's clients, and a drained one serves only as the last resort"),
  CHANGES("shared changes reach every director, and one that was replaced never returns"),
  DRIFT("a director reports drift if its services differ from a peer's for long, and only then"),
  QUORUM("track_quorum moves an address only from a director that sees less, and not back to it"),
  IMPAIRMENT(
      "a master with a fault that it cannot repair steps down for a healthy peer, and only for such a peer, and forgets it when the configuration changes"),
  DRAINS("a wait for a server ends when it has no connection left, or is up, and only then"),
  SITES("a drained site's servers are borrowed last, and a wait ends when its clients have left"),
  KUBERNETES("one director allocates addresses, and none preempts without the master's Services"),
  REVISION("a director that has missed a rollout takes no clients from one that has it"),
  SENIORITY(
      "directors that boot behind slow switch ports take no address from a master with their priority"),
  RESTART("the backups wait for a planned restart, but never until the master's lease has ended"),
  LEASE("the VIPs of a dead daemon expire if it had a connected peer"),
  DERIVED_STATE("state that is kept up to date equals state that is computed anew"),
  ASSERTIONS("no assertion in a director's own code fails"),
  NO_CRASH("no director throws an exception, or spins"),
  JUDGE("the judge and its world throw no exception; this is no fault of a director");

  private final String promise;

  Invariant(String promise) {
    this.promise = promise;
  }

  /** Returns the kind of the property and its description, for a failure report. */
  public String text() {
    return (this == JUDGE ? "simulator" : this == RECOVERY ? "liveness" : "safety")
        + ": "
        + promise;
  }
}
