package dev.sluice.lab;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.MulticastSocket;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.LockSupport;

/** Sends the sync messages of IPVS about numbered, idle connections to the README's service. */
final class KernelEntries {

  private static final int RELAYS_SYNC_ID = 222;
  private static final int PER_MESSAGE = 200;
  private static final int ENTRY_BYTES = 36;

  private KernelEntries() {}

  /** Returns the client of an entry with a small number, as ipvsadm prints it. */
  static String client(int number) {
    return "10.0.0." + number + ":";
  }

  static void send(LabHost from, String device, String to, int first, int count)
      throws IOException {
    try (MulticastSocket socket =
        LabSockets.open(
            from,
            () -> {
              var made = new MulticastSocket();
              made.setNetworkInterface(NetworkInterface.getByName(device));
              return made;
            })) {
      for (int sent = 0; sent < count; sent += PER_MESSAGE) {
        byte[] message = message(first + sent, Math.min(PER_MESSAGE, count - sent));
        socket.send(new DatagramPacket(message, message.length, InetAddress.ofLiteral(to), 8848));
        // The protocol has no acknowledgments.
        LockSupport.parkNanos(5_000_000);
      }
    }
  }

  /** See struct ip_vs_sync_mesg and struct ip_vs_sync_v4 in the kernel's ip_vs_sync.c. */
  private static byte[] message(int first, int count) {
    var out = ByteBuffer.allocate(8 + count * ENTRY_BYTES);
    out.putShort((short) RELAYS_SYNC_ID).putShort((short) out.capacity());
    out.put((byte) count).put((byte) 1).putShort((short) 0);
    for (int number = first; number < first + count; number++) {
      // TCP, direct routing, established, and the three ports.
      out.putShort((short) 6).putShort((short) ENTRY_BYTES).putInt(0x83).putShort((short) 1);
      out.putShort((short) 1024).putShort((short) 80).putShort((short) 80);
      // No mark, the seconds that remain, and the three addresses.
      out.putInt(0).putInt(850).putInt(0x0a000000 + number).putInt(0xc000020a).putInt(0xc0000215);
    }
    return out.array();
  }
}
