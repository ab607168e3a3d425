package dev.sluice.snmp.agentx;

import java.util.List;

/**
 * A message of AgentX.
 *
 * @param session the number that the agent gave; 0 in {@link Body.Open}
 * @param transaction of the SNMP request that it belongs to
 * @param packet pairs a request with its response
 */
public record Pdu(int session, int transaction, int packet, Body body) {
  /** The answer to it. */
  public Pdu answer(Body.Response response) {
    return new Pdu(session, transaction, packet, response);
  }

  /** What it says. */
  public sealed interface Body {
    /**
     * The first one of a session.
     *
     * @param timeoutSeconds how long the agent waits for our answers; 0: as it likes
     */
    record Open(int timeoutSeconds, Oid id, String description) implements Body {}

    /** The last one. */
    record Close(int reason) implements Body {}

    /** Asks for everything below a name. */
    record Register(int timeoutSeconds, int priority, Oid subtree) implements Body {}

    /** Asks for these objects. */
    record Get(List<Oid> names) implements Body {}

    /** Asks for the first object in each range. */
    record GetNext(List<Range> ranges) implements Body {}

    /**
     * Asks for many objects at once.
     *
     * @param single so many ranges are asked as in {@link GetNext}
     * @param repetitions so many objects are wanted of each other range
     */
    record GetBulk(int single, int repetitions, List<Range> ranges) implements Body {}

    /** Asks whether these values can be set. */
    record TestSet(List<VarBind> values) implements Body {}

    /** Sets them. */
    record CommitSet() implements Body {}

    /** Takes that back. */
    record UndoSet() implements Body {}

    /** Ends a change; has no answer. */
    record CleanupSet() implements Body {}

    /** A notification, whose first object is {@code snmpTrapOID.0}. */
    record Notify(List<VarBind> values) implements Body {}

    /** Asks whether the other end lives. */
    record Ping() implements Body {}

    /**
     * An answer.
     *
     * @param error 0: none
     * @param index which object it is about, from 1; 0: none
     */
    record Response(int error, int index, List<VarBind> values) implements Body {
      /** Without values. */
      public static Response of(int error, int index) {
        return new Response(error, index, List.of());
      }
    }

    /** One that a subagent does not get. */
    record Other(int type) implements Body {}
  }

  /**
   * The names from {@code start} up to, and without, {@code end}.
   *
   * @param included whether {@code start} is one of them
   * @param end empty: there is none
   */
  public record Range(Oid start, boolean included, Oid end) {
    /** Whether a name is before the end. */
    public boolean reaches(Oid name) {
      return end.length() == 0 || name.compareTo(end) < 0;
    }
  }
}
