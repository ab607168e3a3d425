package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent.Party;
import dev.sluice.bfd.BfdSettings;

/** A session of a {@link SessionTable}. Its host adds sockets and a timer in a subclass. */
public class ManagedSession {
  /** The state machine's data. */
  public final Session session;

  private BfdSettings settings;
  private Party party;

  /** A session that has just begun; {@code caller} as in {@link Party}. */
  public ManagedSession(Session session, boolean caller) {
    this.session = session;
    this.settings = session.settings();
    this.party = new Party(settings.name(), settings.ends().peer(), caller);
  }

  /** The wanted settings; those of the state machine may differ in the echo interval. */
  public final BfdSettings settings() {
    return settings;
  }

  /** How events name it. */
  public final Party party() {
    return party;
  }

  /** Whether the peer has called us without being configured. */
  public final boolean caller() {
    return party.caller();
  }

  /** Takes another name or other settings; the table passes them to the state machine. */
  protected void resettle(BfdSettings next, boolean caller) {
    settings = next;
    party = new Party(next.name(), next.ends().peer(), caller);
  }

  /** Whether it has the sockets and the interface that it needs. */
  protected boolean canSend() {
    return true;
  }

  /** Counts something for the statistics. */
  protected void count(BfdCounter counter) {}

  /** Its state has changed; the listener gets the event next. */
  protected void onStateChange(SessionAction.StateChanged change) {}
}
