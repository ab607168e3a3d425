package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.AgentxPdu;
import dev.sluice.snmp.agentx.AgentxPdu.Body;
import dev.sluice.snmp.agentx.AgentxPdu.Body.Response;
import dev.sluice.snmp.agentx.VarBind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles the SNMP agent's Get, GetNext, GetBulk and Set requests by looking up objects in a {@link
 * MibObjectIndex}. A Set has several phases: TestSet validates the new values and saves the old
 * ones, CommitSet applies the new values, and UndoSet restores the old ones. The AgentX session
 * calls the handler on the thread {@code sluice-snmp}.
 */
public final class SnmpRequestHandler {
  /** The AgentX error processingError. The next two constants are SNMP errors (RFC 3416). */
  private static final int PROCESSING_ERROR = 268;

  private static final int COMMIT_FAILED = 14;
  private static final int UNDO_FAILED = 15;

  /**
   * The limit of repeated objects in a GetBulk response. The agent requests the remaining ones
   * again.
   */
  private static final int MAX_REPEATED_OBJECTS = 1_000;

  private static final System.Logger LOG = System.getLogger(SnmpRequestHandler.class.getName());

  private final MibObjectIndex objects;
  private final Supplier<MibSnapshot> states;

  /**
   * The new values of the current Set transaction; the next field has the old values. Transactions
   * do not overlap.
   */
  private List<VarBind> newValues = List.of();

  private List<VarBind> oldValues = List.of();

  /** Creates a handler. {@code states} supplies the current snapshot for each request. */
  public SnmpRequestHandler(MibObjectIndex objects, Supplier<MibSnapshot> states) {
    this.objects = objects;
    this.states = states;
  }

  /** Returns the response to a request, or null if the request needs none. */
  public @Nullable Response handle(Body request) {
    try {
      return switch (request) {
        case Body.Get(var names) -> {
          MibSnapshot state = states.get();
          yield values(names.stream().map(name -> objects.get(state, name)).toList());
        }
        case Body.GetNext(var ranges) -> {
          MibSnapshot state = states.get();
          yield values(ranges.stream().map(range -> objects.next(state, range)).toList());
        }
        case Body.GetBulk bulk -> values(getBulk(states.get(), bulk));
        case Body.TestSet(var values) -> {
          MibSnapshot state = states.get();
          newValues = values;
          oldValues = values.stream().map(one -> objects.get(state, one.name())).toList();
          yield set(values, true);
        }
        case Body.CommitSet _ -> failed(COMMIT_FAILED, set(newValues, false));
        case Body.UndoSet _ -> failed(UNDO_FAILED, set(oldValues, false));
        case Body.CleanupSet _, Response _ -> null;
        case Body.Ping _ -> Response.of(0, 0);
        case Body.Open _, Body.Close _, Body.Register _, Body.Notify _, Body.Other _ ->
            Response.of(PROCESSING_ERROR, 0);
      };
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.WARNING, "an SNMP request was not answered: " + e);
      LOG.log(System.Logger.Level.DEBUG, "an SNMP request was not answered", e);
      return Response.of(PROCESSING_ERROR, 0);
    }
  }

  private Response set(List<VarBind> values, boolean tryOnly) {
    MibSnapshot state = states.get();
    for (int i = 0; i < values.size(); i++) {
      int error = objects.set(state, values.get(i), tryOnly);
      if (error != 0) {
        return Response.of(error, i + 1);
      }
    }
    return Response.of(0, 0);
  }

  private static Response failed(int error, Response response) {
    return response.error() == 0 ? response : Response.of(error, response.index());
  }

  private static Response values(List<VarBind> values) {
    return new Response(0, 0, values);
  }

  /**
   * Handles GetBulk (RFC 2741, 7.2.3.3): one object for each non-repeater, followed by rounds over
   * the remaining ranges.
   */
  private List<VarBind> getBulk(MibSnapshot state, Body.GetBulk bulk) {
    var values = new ArrayList<VarBind>();
    List<AgentxPdu.Range> ranges = bulk.ranges();
    int nonRepeaters = Math.min(bulk.nonRepeaters(), ranges.size());
    ranges.subList(0, nonRepeaters).forEach(range -> values.add(objects.next(state, range)));
    List<AgentxPdu.Range> others = new ArrayList<>(ranges.subList(nonRepeaters, ranges.size()));
    int rounds =
        others.isEmpty()
            ? 0
            : Math.min(bulk.repetitions(), Math.ceilDiv(MAX_REPEATED_OBJECTS, others.size()));
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < others.size(); i++) {
        AgentxPdu.Range range = others.get(i);
        VarBind found = objects.next(state, range);
        values.add(found);
        others.set(i, new AgentxPdu.Range(found.name(), false, range.end()));
      }
    }
    return values;
  }
}
