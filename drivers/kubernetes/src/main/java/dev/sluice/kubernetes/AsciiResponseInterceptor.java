package dev.sluice.kubernetes;

import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Replaces each non-ASCII byte of an API server's response with a question mark. This works around
 * the HTTP watch of fabric8 8.0, which assumes one character for each byte, so that non-ASCII text
 * in a description would break the stream. sluice reads no field that needs more than ASCII. {@link
 * Fabric8Api} installs the interceptor.
 */
final class AsciiResponseInterceptor implements Interceptor {
  @Override
  public AsyncBody.Consumer<List<ByteBuffer>> consumer(
      AsyncBody.Consumer<List<ByteBuffer>> next, HttpRequest request) {
    return new AsyncBody.Consumer<>() {
      @Override
      public void consume(List<ByteBuffer> chunks, AsyncBody body) throws Exception {
        next.consume(chunks.stream().map(AsciiResponseInterceptor::ascii).toList(), body);
      }

      @Override
      public <U> U unwrap(Class<U> target) {
        return next.unwrap(target);
      }
    };
  }

  private static ByteBuffer ascii(ByteBuffer chunk) {
    byte[] bytes = new byte[chunk.remaining()];
    chunk.get(bytes);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = bytes[i] < 0 ? (byte) '?' : bytes[i];
    }
    return ByteBuffer.wrap(bytes);
  }
}
