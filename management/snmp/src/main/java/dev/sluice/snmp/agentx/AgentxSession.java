package dev.sluice.snmp.agentx;

import dev.sluice.snmp.agentx.AgentxPdu.Body;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The subagent's side of one AgentX session. It opens the session, registers the subtrees, and is
 * then ready: it passes the agent's requests to a handler, and sends notifications. It retries
 * refused registrations, and pings a silent agent. If the agent closes or refuses the session, or
 * stops responding, it throws {@link EndedException}.
 *
 * <p>The session has no clock or socket. {@link AgentConnection} passes in the time and the
 * received PDUs on its own thread, and sends the PDUs that the methods return.
 */
public final class AgentxSession {
  /** The AgentX error for a subtree that is already registered (RFC 2741, 6.2.16). */
  private static final int DUPLICATE_REGISTRATION = 263;

  private static final long SECOND = 1_000_000_000L;

  /** How long the agent may take to respond. */
  private static final long RESPONSE_TIMEOUT_NANOS = 10 * SECOND;

  /** The idle time after which the agent is pinged. */
  private static final long PING_INTERVAL_NANOS = 60 * SECOND;

  /** The delay before a refused registration is retried. */
  private static final long REGISTER_RETRY_NANOS = 5 * SECOND;

  /** How long the agent is asked to wait for this subagent's responses. */
  private static final int SUBAGENT_TIMEOUT_SECONDS = 10;

  /**
   * The limit of requests that await a response. When snmpd's responses are not read, it blocks and
   * stops reading too. The limit ensures that the responses always fit into the socket buffer.
   */
  private static final int MAX_PENDING_REQUESTS = 8;

  private static final int PRIORITY = 127;
  private static final int SHUTDOWN = 5;

  private final Oid id;
  private final List<Oid> subtrees;
  private final Function<Body, Body.@Nullable Response> handler;

  /** The requests that await a response, by packet ID. */
  private final Map<Integer, PendingRequest> pending = new HashMap<>();

  /** The subtrees that the agent has refused to register, each with the reason. */
  private final Map<Oid, String> refused = new LinkedHashMap<>();

  private int sessionId;
  private int lastPacketId;

  /** The number of Register requests to which the agent has responded. */
  private int answered;

  private long lastReceivedNanos;
  private long refusedNanos;

  private record PendingRequest(Body body, long nanos) {}

  /** Thrown when the agent closes or refuses the session, or stops responding. */
  public static final class EndedException extends Exception {
    private static final long serialVersionUID = 1;

    EndedException(String message) {
      super(message);
    }
  }

  /**
   * Creates a session that serves the given subtrees.
   *
   * @param id the OID that identifies this subagent
   * @param handler returns the response to a request of the agent, or null if the request needs
   *     none
   */
  public AgentxSession(
      Oid id, List<Oid> subtrees, Function<Body, Body.@Nullable Response> handler) {
    this.id = id;
    this.subtrees = List.copyOf(subtrees);
    this.handler = handler;
  }

  /** Returns the Open PDU, which must be sent first. */
  public AgentxPdu open(long nowNanos) {
    lastReceivedNanos = nowNanos;
    return newRequest(new Body.Open(SUBAGENT_TIMEOUT_SECONDS, id, "sluice"), nowNanos);
  }

  private AgentxPdu newRequest(Body request, long nowNanos) {
    lastPacketId++;
    pending.put(lastPacketId, new PendingRequest(request, nowNanos));
    return new AgentxPdu(sessionId, 0, lastPacketId, request);
  }

  /** Handles a PDU from the agent, and returns the PDUs to send. */
  public List<AgentxPdu> onPdu(AgentxPdu pdu, long nowNanos) throws EndedException {
    lastReceivedNanos = nowNanos;
    if (pdu.body() instanceof Body.Close(int reason)) {
      throw new EndedException("it closed the session, reason " + reason);
    }
    if (pdu.body() instanceof Body.Response response) {
      PendingRequest of = pending.remove(pdu.packet());
      return of == null ? List.of() : answered(of.body, response, pdu.session(), nowNanos);
    }
    Body.Response response = handler.apply(pdu.body());
    return response == null ? List.of() : List.of(pdu.withResponse(response));
  }

  private List<AgentxPdu> answered(Body request, Body.Response response, int session, long nowNanos)
      throws EndedException {
    if (request instanceof Body.Register(_, _, Oid subtree)) {
      onRegisterResponse(subtree, response.error(), nowNanos);
      return List.of();
    }
    if (response.error() != 0) {
      throw new EndedException("it refuses the session, error " + response.error());
    }
    if (request instanceof Body.Open) {
      sessionId = session;
      return register(subtrees, nowNanos);
    }
    return List.of();
  }

  private void onRegisterResponse(Oid subtree, int error, long nowNanos) {
    answered++;
    refusedNanos = nowNanos;
    switch (error) {
      case 0 -> refused.remove(subtree);
      case DUPLICATE_REGISTRATION ->
          refused.put(
              subtree, subtree + " belongs to another program, perhaps a running keepalived");
      default -> refused.put(subtree, subtree + " was refused, error " + error);
    }
  }

  private List<AgentxPdu> register(Collection<Oid> which, long nowNanos) {
    return which.stream()
        .map(subtree -> newRequest(new Body.Register(0, PRIORITY, subtree), nowNanos))
        .toList();
  }

  /**
   * Returns whether the agent has responded to all registrations, after which notifications may be
   * sent.
   */
  public boolean ready() {
    return answered >= subtrees.size();
  }

  /**
   * Returns a message for each subtree that the agent has refused. These registrations are retried.
   */
  public List<String> refused() {
    return List.copyOf(refused.values());
  }

  /** Checks for timeouts, and returns the registration retries or the ping to send. */
  public List<AgentxPdu> tick(long nowNanos) throws EndedException {
    for (PendingRequest request : pending.values()) {
      if (nowNanos - request.nanos > RESPONSE_TIMEOUT_NANOS) {
        throw new EndedException(
            "it has not answered for " + RESPONSE_TIMEOUT_NANOS / SECOND + " s");
      }
    }
    if (pending.isEmpty() && !refused.isEmpty() && nowNanos - refusedNanos > REGISTER_RETRY_NANOS) {
      return register(List.copyOf(refused.keySet()), nowNanos);
    }
    return pending.isEmpty() && nowNanos - lastReceivedNanos > PING_INTERVAL_NANOS
        ? List.of(newRequest(new Body.Ping(), nowNanos))
        : List.of();
  }

  /**
   * Returns whether another notification may be sent without exceeding the limit of pending
   * requests.
   */
  public boolean mayNotify() {
    return pending.size() < MAX_PENDING_REQUESTS;
  }

  /** Returns the Notify PDU for the given variable bindings. */
  public AgentxPdu notify(List<VarBind> values, long nowNanos) {
    return newRequest(new Body.Notify(values), nowNanos);
  }

  /** Returns the Close PDU. */
  public AgentxPdu close() {
    return new AgentxPdu(sessionId, 0, ++lastPacketId, new Body.Close(SHUTDOWN));
  }
}
