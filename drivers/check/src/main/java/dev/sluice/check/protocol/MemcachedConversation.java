package dev.sluice.check.protocol;

import java.nio.ByteBuffer;

/**
 * The health check of a memcached server. It sends the text command {@code version}, and passes if
 * the response begins with {@code VERSION}.
 */
public final class MemcachedConversation extends BufferedConversation {
  @Override
  public void begin() {
    send("version\r\n");
  }

  @Override
  protected void parse(ByteBuffer all) {
    String line = line(all);
    if (line == null) {
      return;
    }
    if (line.startsWith("VERSION ")) {
      pass(abbreviate(line));
    } else {
      fail("not memcached's version: '" + abbreviate(line) + "'");
    }
  }

  @Override
  public String describeExpected() {
    return "version";
  }
}
