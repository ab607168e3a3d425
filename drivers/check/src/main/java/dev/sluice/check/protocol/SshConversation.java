package dev.sluice.check.protocol;

import java.nio.ByteBuffer;

/**
 * The health check of an SSH server, which exchanges identification strings (RFC 4253 section 4.2).
 * It passes if the server supports version 2; lines before the identification are allowed. The
 * check sends its own identification, because servers log clients that send nothing.
 *
 * <p>The check also passes if OpenSSH sends {@link #NOT_NOW} and closes the connection. The server
 * is then running, but temporarily refuses this host (PerSourcePenalties) or all new connections
 * (MaxStartups). Before version 9.8, OpenSSH had only the latter limit, and sent {@link #CROWDED}.
 */
public final class SshConversation extends BufferedConversation {
  private static final String NOT_NOW = "Not allowed at this time";
  private static final String CROWDED = "Exceeded MaxStartups";

  @Override
  public void begin() {
    send("SSH-2.0-sluice\r\n");
  }

  @Override
  protected void parse(ByteBuffer all) {
    String line = line(all);
    if (line == null) {
      return;
    }
    if (line.startsWith("SSH-")) {
      if (line.startsWith("SSH-2.0-") || line.startsWith("SSH-1.99-")) {
        pass(abbreviate(line));
      } else {
        fail("'" + abbreviate(line) + "' is not version 2 of SSH");
      }
    } else if (line.equals(NOT_NOW)) {
      pass(
          "OpenSSH is up, but says '"
              + NOT_NOW
              + "' to this machine: add it to PerSourcePenaltyExemptList");
    } else if (line.equals(CROWDED)) {
      pass("OpenSSH is up, but has reached its MaxStartups limit");
    }
  }

  @Override
  public String describeExpected() {
    return "SSH identification";
  }
}
