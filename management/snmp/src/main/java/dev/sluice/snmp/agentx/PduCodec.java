package dev.sluice.snmp.agentx;

import dev.sluice.snmp.agentx.AgentxPdu.Body;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes AgentX PDUs (RFC 2741, sections 5 and 6) for {@link AgentConnection}. It
 * reads both byte orders, and always writes network byte order. {@link PduReader} and {@link
 * PduWriter} handle the individual fields.
 */
public final class PduCodec {
  /** The size of a PDU's header in bytes. */
  public static final int HEADER = 20;

  private static final int VERSION = 1;
  private static final int OTHER_CONTEXT = 0x08;
  private static final int NETWORK_BYTE_ORDER = 0x10;

  private static final int OPEN = 1;
  private static final int CLOSE = 2;
  private static final int REGISTER = 3;
  private static final int GET = 5;
  private static final int GET_NEXT = 6;
  private static final int GET_BULK = 7;
  private static final int TEST_SET = 8;
  private static final int COMMIT_SET = 9;
  private static final int UNDO_SET = 10;
  private static final int CLEANUP_SET = 11;
  private static final int NOTIFY = 12;
  private static final int PING = 13;
  private static final int RESPONSE = 18;

  private PduCodec() {}

  /** Thrown when the received bytes are not a valid AgentX PDU. */
  public static final class MalformedException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedException(String message) {
      super(message);
    }
  }

  /**
   * Returns the total size of the PDU at the buffer's position. At least {@link #HEADER} bytes must
   * be available.
   */
  public static int size(ByteBuffer header) throws MalformedException {
    int at = header.position();
    if (header.get(at) != VERSION) {
      throw new MalformedException("AgentX version " + header.get(at) + ", not 1");
    }
    int length = header.duplicate().order(order(header.get(at + 2))).getInt(at + HEADER - 4);
    if (length < 0 || length > PduWriter.MAX_PAYLOAD_BYTES || length % 4 != 0) {
      throw new MalformedException("a PDU of " + Integer.toUnsignedString(length) + " bytes");
    }
    return HEADER + length;
  }

  private static ByteOrder order(byte flags) {
    return (flags & NETWORK_BYTE_ORDER) == 0 ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN;
  }

  /** Decodes a buffer that contains exactly one PDU. */
  public static AgentxPdu decode(ByteBuffer buffer) throws MalformedException {
    ByteBuffer in = buffer.slice();
    in.get();
    int type = in.get();
    byte flags = in.get();
    in.get();
    in.order(order(flags));
    int session = in.getInt();
    int transaction = in.getInt();
    int packet = in.getInt();
    in.getInt();
    try {
      var reader = new PduReader(in);
      if ((flags & OTHER_CONTEXT) != 0) {
        byte[] _ = reader.octets();
      }
      return new AgentxPdu(session, transaction, packet, body(type, reader));
    } catch (BufferUnderflowException | IllegalArgumentException _) {
      throw new MalformedException("a PDU of type " + type + " that is cut off");
    }
  }

  private static Body body(int type, PduReader in) throws MalformedException {
    return switch (type) {
      case OPEN -> new Body.Open(in.paddedByte(), in.oid().name(), in.text());
      case CLOSE -> new Body.Close(in.paddedByte());
      case REGISTER -> {
        int timeout = in.oneByte();
        int priority = in.oneByte();
        in.skip(2);
        yield new Body.Register(timeout, priority, in.oid().name());
      }
      case GET -> new Body.Get(in.ranges().stream().map(AgentxPdu.Range::start).toList());
      case GET_NEXT -> new Body.GetNext(in.ranges());
      case GET_BULK -> new Body.GetBulk(in.twoBytes(), in.twoBytes(), in.ranges());
      case TEST_SET -> new Body.TestSet(in.varBinds());
      case COMMIT_SET -> new Body.CommitSet();
      case UNDO_SET -> new Body.UndoSet();
      case CLEANUP_SET -> new Body.CleanupSet();
      case NOTIFY -> new Body.Notify(in.varBinds());
      case PING -> new Body.Ping();
      case RESPONSE -> {
        in.skip(4);
        yield new Body.Response(in.twoBytes(), in.twoBytes(), in.varBinds());
      }
      default -> new Body.Other(type);
    };
  }

  /** Encodes a PDU into a buffer that is ready to be sent. */
  public static ByteBuffer encode(AgentxPdu pdu) {
    var out = new PduWriter();
    out.bytes(VERSION, type(pdu.body()), NETWORK_BYTE_ORDER, 0);
    out.number(pdu.session());
    out.number(pdu.transaction());
    out.number(pdu.packet());
    out.number(0);
    switch (pdu.body()) {
      case Body.Open(int timeout, Oid id, String description) -> {
        out.bytes(timeout, 0, 0, 0);
        out.oid(id, false);
        out.text(description);
      }
      case Body.Close(int reason) -> out.bytes(reason, 0, 0, 0);
      case Body.Register(int timeout, int priority, Oid subtree) -> {
        out.bytes(timeout, priority, 0, 0);
        out.oid(subtree, false);
      }
      case Body.Get(var names) ->
          names.forEach(name -> {
            out.oid(name, true);
            out.oid(Oid.of(), false);
          });
      case Body.GetNext(var ranges) -> out.ranges(ranges);
      case Body.GetBulk(int nonRepeaters, int repetitions, var ranges) -> {
        out.pair(nonRepeaters, repetitions);
        out.ranges(ranges);
      }
      case Body.TestSet(var values) -> out.varBinds(values);
      case Body.Notify(var values) -> out.varBinds(values);
      case Body.Response(int error, int index, var values) -> {
        out.number(0);
        out.pair(error, index);
        out.varBinds(values);
      }
      case Body.CommitSet _, Body.UndoSet _, Body.CleanupSet _, Body.Ping _, Body.Other _ -> {}
    }
    return out.finished();
  }

  private static int type(Body body) {
    return switch (body) {
      case Body.Open _ -> OPEN;
      case Body.Close _ -> CLOSE;
      case Body.Register _ -> REGISTER;
      case Body.Get _ -> GET;
      case Body.GetNext _ -> GET_NEXT;
      case Body.GetBulk _ -> GET_BULK;
      case Body.TestSet _ -> TEST_SET;
      case Body.CommitSet _ -> COMMIT_SET;
      case Body.UndoSet _ -> UNDO_SET;
      case Body.CleanupSet _ -> CLEANUP_SET;
      case Body.Notify _ -> NOTIFY;
      case Body.Ping _ -> PING;
      case Body.Response _ -> RESPONSE;
      case Body.Other(int type) -> type;
    };
  }

  /**
   * Decodes and consumes all complete PDUs in the buffer. An incomplete PDU at the end stays in the
   * buffer.
   */
  public static List<AgentxPdu> decodeAll(ByteBuffer in) throws MalformedException {
    var all = new ArrayList<AgentxPdu>();
    while (in.remaining() >= HEADER) {
      int size = size(in);
      if (in.remaining() < size) {
        break;
      }
      all.add(decode(in.slice(in.position(), size)));
      in.position(in.position() + size);
    }
    return all;
  }
}
