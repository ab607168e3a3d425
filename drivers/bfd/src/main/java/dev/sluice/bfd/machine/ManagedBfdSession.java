package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent.Party;
import dev.sluice.bfd.BfdSettings;

/**
 * An entry of a {@link BfdSessionTable}: the protocol state of a BFD session, its desired settings,
 * and its identity in events. A {@link BfdSessionEnvironment} subclasses it to add sockets, a timer
 * and counters. Used only by the table's thread.
 */
public class ManagedBfdSession {
  /** The state machine's data. */
  public final BfdSessionVariables session;

  private BfdSettings settings;
  private Party party;

  /**
   * Creates an entry for a new session. {@code caller} is true for a peer that is not configured,
   * see {@link Party}.
   */
  public ManagedBfdSession(BfdSessionVariables session, boolean caller) {
    this.session = session;
    this.settings = session.settings();
    this.party = new Party(settings.name(), settings.ends().peer(), caller);
  }

  /**
   * Returns the desired settings. The state machine's copy may differ, because echo is turned off
   * where the kernel does not return echo packets, and an announced pause raises the multiplier.
   */
  public final BfdSettings settings() {
    return settings;
  }

  /** Returns the session's identity in events. */
  public final Party party() {
    return party;
  }

  /** Returns whether the peer started this session without being configured here. */
  public final boolean caller() {
    return party.caller();
  }

  /**
   * Stores new settings, which may include a new name. The table then passes them to the state
   * machine.
   */
  protected void replaceSettings(BfdSettings next, boolean caller) {
    settings = next;
    party = new Party(next.name(), next.ends().peer(), caller);
  }

  /** Returns whether the session has the sockets and the interface that it needs. */
  protected boolean canSend() {
    return true;
  }

  /** Increments a statistics counter. */
  protected void count(BfdCounter counter) {}

  /** Called after a state change, before the listener receives the event. */
  protected void onStateChange(BfdSessionAction.StateChanged change) {}
}
