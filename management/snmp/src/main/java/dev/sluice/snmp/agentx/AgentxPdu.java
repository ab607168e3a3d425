package dev.sluice.snmp.agentx;

import java.util.List;

/**
 * An AgentX protocol data unit (RFC 2741, section 6), which is a message between this subagent and
 * the SNMP agent. {@link PduCodec} converts it to and from bytes.
 *
 * @param session the session ID that the agent assigned; 0 in {@link Body.Open}
 * @param transaction the ID of the SNMP request that this PDU belongs to
 * @param packet the ID that pairs a request with its response
 */
public record AgentxPdu(int session, int transaction, int packet, Body body) {
  /** Returns the response PDU for this request, with the same IDs. */
  public AgentxPdu withResponse(Body.Response response) {
    return new AgentxPdu(session, transaction, packet, response);
  }

  /** The type and payload of a PDU. */
  public sealed interface Body {
    /**
     * Opens a session.
     *
     * @param timeoutSeconds how long the agent should wait for the subagent's responses, or 0 for
     *     the agent's default
     */
    record Open(int timeoutSeconds, Oid id, String description) implements Body {}

    /** Closes a session. */
    record Close(int reason) implements Body {}

    /** Registers the subagent as responsible for a subtree. */
    record Register(int timeoutSeconds, int priority, Oid subtree) implements Body {}

    /** Requests the values of these objects. */
    record Get(List<Oid> names) implements Body {}

    /** Requests the first object in each range. */
    record GetNext(List<Range> ranges) implements Body {}

    /**
     * Requests many objects at once.
     *
     * @param nonRepeaters the number of leading ranges that yield one object each, as in {@link
     *     GetNext}
     * @param repetitions the number of objects wanted from each remaining range
     */
    record GetBulk(int nonRepeaters, int repetitions, List<Range> ranges) implements Body {}

    /** Asks whether these values can be set. */
    record TestSet(List<VarBind> values) implements Body {}

    /** Applies the values of the preceding {@link TestSet}. */
    record CommitSet() implements Body {}

    /** Reverts the preceding {@link CommitSet}. */
    record UndoSet() implements Body {}

    /** Ends a set transaction. It gets no response. */
    record CleanupSet() implements Body {}

    /** A notification, whose first object is {@code snmpTrapOID.0}. */
    record Notify(List<VarBind> values) implements Body {}

    /** Checks whether the other end is alive. */
    record Ping() implements Body {}

    /**
     * The response to a request.
     *
     * @param error the error code, or 0 on success
     * @param index the position of the variable that caused the error, starting at 1, or 0 if there
     *     is none
     */
    record Response(int error, int index, List<VarBind> values) implements Body {
      /** Creates a response without variable bindings. */
      public static Response of(int error, int index) {
        return new Response(error, index, List.of());
      }
    }

    /** A PDU of a type that a subagent does not receive. */
    record Other(int type) implements Body {}
  }

  /**
   * A search range: the OIDs from {@code start} up to, but not including, {@code end}.
   *
   * @param included whether {@code start} itself is in the range
   * @param end the upper bound, or the empty OID if there is none
   */
  public record Range(Oid start, boolean included, Oid end) {
    /** Returns whether an OID is below the upper bound of this range. */
    public boolean endsAfter(Oid name) {
      return end.length() == 0 || name.compareTo(end) < 0;
    }
  }
}
