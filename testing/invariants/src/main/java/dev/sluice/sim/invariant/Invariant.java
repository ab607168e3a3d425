package dev.sluice.sim.invariant;

/**
 * The properties that a cluster must have in every simulator run. {@link #RECOVERY} is a liveness
 * property. The others are safety properties, which a single moment can violate, except that {@link
 * #JUDGE} stands for an exception in the simulator itself. The constants' names appear in the
 * simulator's output.
 *
 * <p>The invariant checkers accept these cases:
 *
 * <ul>
 *   <li>Two backups replace the same failed master within one scan, which is too soon to compare
 *       their capabilities.
 *   <li>For 0.5 s after a split, a third director reports a server as drained, based on the losing
 *       master's last report.
 *   <li>A priority changes while a master is frozen. When that master wakes, both masters yield to
 *       an outdated advert, which costs one more election.
 *   <li>An idle client becomes active while a broken sync link is still undetected or a peer is
 *       frozen, and that peer reports the client's server as drained.
 * </ul>
 */
public enum Invariant {
  /**
   * No new or established client is refused, is reset, times out, or stalls for more than 2 s,
   * unless there is an {@link Excuse}.
   */
  CLIENTS("no client fails or stalls, except in the window of a fault that makes it unavoidable"),
  /**
   * A director does not use a server that a command or its configuration file has taken out of
   * service, once the command has had time to arrive. It uses every other healthy server of its
   * site.
   */
  SERVERS(
      "a server gets new clients if it is healthy and no order takes it out, and none otherwise"),
  /**
   * A VRRP director that was cut off uses all its servers again without waiting for the next round
   * of checks. It is allowed the time of two check responses. That time starts when its carrier
   * returns, or when it is master and receives another master's advert. The rule applies only if no
   * other fault can have changed a check result or delayed the director.
   */
  RECHECK(
      "a director that was cut off uses its servers again without waiting for a round of checks"),
  /**
   * Only servers that fail their checks are paused, and at most half of the servers. If a server's
   * death is the only fault, the server is paused soon after three failed SYNs. In that case no new
   * client fails, except by a reset that bypasses the director.
   */
  REDISPATCH(
      "only failing servers are paused, at most half, and one that dies alone costs no new connection"),
  /**
   * A command without {@code --force} moves no connection to an unsuitable director. A director is
   * unsuitable if it cannot forward, if it lacks or cannot reach a server that the old director
   * reaches, if its sync lags, or if it has no capacity for copies of connections. A drained
   * director gets no clients, not even through a {@code switchover}. Unforced drains of directors
   * and sites, even if they cross, leave an undrained director that serves.
   */
  HANDOVER("a planned handover goes only to a director that can serve the connections"),
  /**
   * On a director that announces, {@code drain director} and a drain of its own site succeed only
   * after the director has forwarded no packet for a second. The reason is that the operator
   * switches the host off next.
   */
  DIRECTOR_DRAIN("the drain of a director that announces succeeds only when its clients have left"),
  /**
   * A director does not preempt a live master, or begin to announce, while it cannot forward, has
   * not checked its servers, lags in sync, or has no capacity for copies of connections.
   */
  READINESS("no director preempts a living master, or begins to announce, before it is ready"),
  /**
   * Within 45 s of the last fault, each address has exactly one master or is announced by its
   * directors, and serves new clients. All commands have a response, all handovers have ended, and
   * no data plane still holds back resets. If a provider has denied moves, or a kernel has refused
   * a route, the director's backoff is added to that time.
   */
  RECOVERY("once the faults have stopped, each address is served and the cluster comes to rest"),
  /**
   * A director sends a connection to its peers only if it serves that connection, or is notifying
   * the peers of a handover.
   */
  SENDERS("only a director that serves a connection, or hands it over, sends it to its peers"),
  /**
   * Only a master takes a floating address, with one call at a time and within the rate limit.
   * {@code RECOVERY} also requires that the address ends up at the master.
   */
  PROVIDER("only a master takes a floating address, by one call at a time, within the rate limit"),
  /**
   * A director preempts only with the {@code floating_address} block and after its probe of the
   * provider has passed, and steps down if the provider denies its moves. It stops only after the
   * floating address has moved or {@code switchover_wait} has expired.
   */
  DELIVERY(
      "a director preempts only if it can move the floating address, gives way if it cannot, and stops only after the move"),
  /**
   * The role, table, servers, health and warnings that a director reports agree with its data
   * plane.
   */
  TRUTH("what a director reports agrees with what happens to packets"),
  /**
   * Directors that are also real servers have the VIPs of the clients that they get, and planned
   * work on them fails no client. A booted machine without the VIP gets no new client from 4 s
   * after its link was lost, and one with the VIP is not kept from its clients. From 22 s after a
   * failure, new clients are served if any machine is healthy. A machine under {@code drain
   * machine} has the VIP and new clients only if no other machine is healthy. Every 25th seed has
   * two such machines. It is checked only against this invariant, {@link #DERIVED_STATE}, {@link
   * #ASSERTIONS}, {@link #NO_CRASH} and {@link #JUDGE}, because the excuses assume that directors
   * and servers fail separately.
   */
  MACHINES(
      "directors that are also servers accept each other's clients, and a drained one serves only as the last resort"),
  /**
   * Shared runtime overrides and site drains converge on all directors. A change that a director
   * has replaced never returns on that director, even with wrong clocks and restarts. Every
   * confirmation is true. A director has the master's changes before it preempts. An item occupies
   * one entry, however often it changes.
   */
  CHANGES("shared changes reach every director, and one that was replaced never returns"),
  /**
   * A director reports drift when its services have differed from a peer's for a long time, and
   * only then.
   */
  DRIFT("a director reports drift if its services differ from a peer's for long, and only then"),
  /**
   * With {@code track_quorum}, a master steps down only if it reaches fewer servers than its peers.
   * It does not preempt until it has recovered.
   */
  QUORUM("track_quorum moves an address only from a director that sees less, and not back to it"),
  /**
   * A master whose checks hang, or whose kernel refuses a route, steps down for a peer without a
   * fault. It does not step down before its checks are 10 s late, or if the checks of all directors
   * hang, and the addresses do not move back and forth. A change of its routes ends its memory of
   * the fault. Every fortieth seed has such faults, and no others.
   */
  IMPAIRMENT(
      "a master with a fault that it cannot repair steps down for a healthy peer, and only for such a peer, and forgets it when the configuration changes"),
  /**
   * A director does not report a server as drained while the server has a connection on any
   * director that is in contact or should be waited for. Eventually all directors report it as
   * drained, unless the drain has ended on a director that serves clients. {@code undrain --wait}
   * succeeds only when the server has passed a check and gets clients.
   */
  DRAINS("a wait for a server ends when it has no connection left, or is up, and only then"),
  /**
   * A site borrows servers when it has too few. It borrows from a drained site only when it has
   * none. Routers choose no drained director while an undrained one has a server of its own. If all
   * sites are drained, the status lists that under Trouble. {@code drain site --wait} ends when the
   * clients have left, and only then.
   */
  SITES("a drained site's servers are borrowed last, and a wait ends when its clients have left"),
  /**
   * Among directors that are in contact, exactly one allocates addresses, if any of them can. No
   * director preempts without having the master's Services.
   */
  KUBERNETES("one director allocates addresses, and none preempts without the master's Services"),
  /**
   * A director that has missed a rollout while it was away neither preempts nor begins to announce
   * beside a director that has the rollout, unless another fault was present in the last 20 s.
   */
  REVISION("a director that has missed a rollout takes no clients from one that has it"),
  /**
   * With equal priorities, directors that boot behind slow switch ports, or behind one shared
   * uplink, do not displace the master, and send no gratuitous ARP once they have heard it.
   */
  SENIORITY(
      "directors that boot behind slow switch ports take no address from a master with their priority"),
  /**
   * During a planned restart, no backup takes over before the promised wait has ended, or at all if
   * the new daemon comes in time. Otherwise a backup takes over before the lease ends.
   */
  RESTART("the backups wait for a planned restart, but never until the master's lease has ended"),
  /** The VIPs of a dead daemon expire if it had a connected peer. */
  LEASE("the VIPs of a dead daemon expire if it had a connected peer"),
  /**
   * A director leaves only for a fault of its own paths that a peer lacks. It then does so within 5
   * s in a pair, or 10 s with announced VIPs, and returns 20 s after the fault. Every 25th seed has
   * such faults, or their look-alikes, and is checked like those of {@link #MACHINES}.
   */
  PATHS("clients move to the director whose probes pass, and for no fault that all have"),
  /**
   * If a director discards its caches and recomputes its derived state ({@code
   * Director.recompute}), the desired state stays the same. A part that gets a cache must be added
   * to that method.
   */
  DERIVED_STATE("state that is kept up to date equals state that is computed anew"),
  /**
   * No {@code assert} statement in the director's parts fails. Assertions are on in the simulator
   * and in tests, and off in the daemon. They find a fault at its cause, even if no client meets it
   * in that run.
   */
  ASSERTIONS("no assertion in a director's own code fails"),
  /** No director throws an exception or loops endlessly. */
  NO_CRASH("no director throws an exception, or spins"),
  /**
   * Neither the invariant checkers nor the simulated world throw an exception. A violation is a bug
   * in the simulator.
   */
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
