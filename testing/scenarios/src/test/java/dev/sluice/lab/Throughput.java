package dev.sluice.lab;

import java.util.List;

/** iperf3 on the lab's hosts. */
final class Throughput {
  private Throughput() {}

  /**
   * A server on this port, for one client at a time, that answers from the address it was asked at.
   */
  static LabProcess serve(LabHost host, String address, int port) {
    LabProcess server =
        host.start(
            "iperf3",
            List.of(
                "iperf3",
                "--server",
                "--forceflush",
                "--bind",
                address,
                "--port",
                String.valueOf(port)));
    server.awaitLog("listening", Lab.AWAIT_TIMEOUT);
    return server;
  }

  /** Starts a client that sends as fast as it can, for so long. */
  static LabProcess send(LabHost client, String address, int port, int seconds) {
    return client.start(
        "iperf3-" + address,
        List.of(
            "iperf3",
            "--client",
            address,
            "--port",
            String.valueOf(port),
            "--time",
            String.valueOf(seconds),
            "--json"));
  }

  /** Waits for a client's end: how many bytes came to the server. */
  static long received(LabProcess client) {
    if (!client.awaitEnd(Lab.AWAIT_TIMEOUT) || client.exitStatus() != 0) {
      throw new LabException(client + ": " + client.log());
    }
    return LenientJson.parse(client.log()).get("end").get("sum_received").get("bytes").number();
  }
}
