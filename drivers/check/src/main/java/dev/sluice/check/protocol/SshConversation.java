package dev.sluice.check.protocol;

import java.nio.ByteBuffer;

/**
 * SSH's identification strings (RFC 4253 section 4.2): we send ours, because a server logs clients
 * that send nothing; the server's must be of version 2. Lines before it are allowed.
 *
 * <p>OpenSSH may close the connection with {@link #NOT_NOW} instead: it runs, but refuses this
 * machine (PerSourcePenalties) or all new connections (MaxStartups) for the moment. Before version
 * 9.8 it had only the latter, and sent {@link #CROWDED}.
 */
public final class SshConversation extends BufferedConversation {
  private static final String NOT_NOW = "Not allowed at this time";
  private static final String CROWDED = "Exceeded MaxStartups";

  @Override
  public void begin() {
    say("SSH-2.0-sluice\r\n");
  }

  @Override
  protected void hear(ByteBuffer all) {
    String line = line(all);
    if (line == null) {
      return;
    }
    if (line.startsWith("SSH-")) {
      if (line.startsWith("SSH-2.0-") || line.startsWith("SSH-1.99-")) {
        pass(shown(line));
      } else {
        fail("'" + shown(line) + "' is not version 2 of SSH");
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
  public String awaited() {
    return "SSH identification";
  }
}
