package dev.sluice.linux.nftables;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.NetlinkSocket;
import dev.sluice.linux.netlink.NetlinkWriter;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Computes a number that changes when another program replaces a table of the family inet, makes it
 * dormant, or adds or removes a rule or an element of a set. The table is read only if the
 * generation of the ruleset has changed, so an unchanged ruleset costs one request.
 */
final class NftTableFingerprint {
  // The requests and attributes are those of linux/netfilter/nf_tables.h.
  private static final int SUBSYSTEM = 10 << 8;
  private static final int GETTABLE = SUBSYSTEM | 1;
  private static final int GETRULE = SUBSYSTEM | 7;
  private static final int GETSET = SUBSYSTEM | 10;
  private static final int GETSETELEM = SUBSYSTEM | 13;
  private static final int GETGEN = SUBSYSTEM | 16;
  private static final int NFPROTO_INET = 1;
  private static final int GENERATION_ID = 1;
  private static final int TABLE_NAME = 1;
  private static final int TABLE_FLAGS = 2;
  private static final int TABLE_HANDLE = 4;
  private static final int RULE_HANDLE = 3;
  private static final int SET_NAME = 2;
  private static final int SET_ELEMENTS = 3;

  private final NetlinkSocket socket;
  private String lastTable = "";
  private byte[] lastGeneration = {};
  private OptionalLong last = OptionalLong.empty();

  NftTableFingerprint(NetlinkSocket socket) {
    this.socket = socket;
  }

  /** Returns the fingerprint of a table, or empty if the table does not exist. */
  OptionalLong of(String table) {
    byte[] generation =
        socket.find(GETGEN, out -> out.u32(0), GENERATION_ID, attempt(table)).orElse(new byte[0]);
    if (!table.equals(lastTable) || !Arrays.equals(generation, lastGeneration)) {
      last = readUnlessDeleted(table);
      lastTable = table;
      lastGeneration = generation;
    }
    return last;
  }

  private static String attempt(String table) {
    return "read the nftables table inet " + table;
  }

  /** The table takes several requests to read, and a firewall may delete it between them. */
  private OptionalLong readUnlessDeleted(String table) {
    try {
      return read(table);
    } catch (SyscallException e) {
      if (e.is(Errno.ENOENT)) {
        return OptionalLong.empty();
      }
      throw e;
    }
  }

  private OptionalLong read(String table) {
    String attempt = attempt(table);
    Consumer<NetlinkWriter> inTable =
        out -> out.u8(NFPROTO_INET).u8(0).u16(0).attributeString(TABLE_NAME, table);
    byte[] handle = socket.find(GETTABLE, inTable, TABLE_HANDLE, attempt).orElse(null);
    if (handle == null) {
      return OptionalLong.empty();
    }
    List<byte[]> parts = new ArrayList<>(List.of(handle));
    socket.find(GETTABLE, inTable, TABLE_FLAGS, attempt).ifPresent(parts::add);
    parts.addAll(socket.findAll(GETRULE, inTable, RULE_HANDLE, attempt));
    for (byte[] name : socket.findAll(GETSET, inTable, SET_NAME, attempt)) {
      String set = new String(name, 0, name.length - 1, StandardCharsets.UTF_8);
      Consumer<NetlinkWriter> inSet = inTable.andThen(out -> out.attributeString(SET_NAME, set));
      socket.findAll(GETSETELEM, inSet, SET_ELEMENTS, attempt).forEach(list -> split(list, parts));
    }
    // A sum does not depend on the order, which changes when the kernel resizes a set's hash table.
    return OptionalLong.of(parts.stream().mapToLong(NftTableFingerprint::hash).sum());
  }

  /** Splits a nested attribute into its members. */
  private static void split(byte[] nested, List<byte[]> members) {
    ByteBuffer bytes = ByteBuffer.wrap(nested).order(ByteOrder.nativeOrder());
    for (int at = 0; at < nested.length; ) {
      int length = Math.max(Integer.BYTES, bytes.getChar(at));
      members.add(Arrays.copyOfRange(nested, at, at + length));
      at += (length + 3) & ~3;
    }
  }

  private static long hash(byte[] bytes) {
    long hash = 1;
    for (byte b : bytes) {
      hash = Long.rotateLeft((hash + b) * 0x9e3779b97f4a7c15L, 31);
    }
    return hash;
  }
}
