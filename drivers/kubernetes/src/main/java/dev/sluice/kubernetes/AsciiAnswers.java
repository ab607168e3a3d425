package dev.sluice.kubernetes;

import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Replaces each byte of an answer that is not ASCII by a question mark. The HTTP watch of fabric8
 * 8.0 takes a character for each byte, so any other text in a description would break its stream.
 * Nothing that is read here needs more than ASCII.
 */
final class AsciiAnswers implements Interceptor {
  @Override
  public AsyncBody.Consumer<List<ByteBuffer>> consumer(
      AsyncBody.Consumer<List<ByteBuffer>> next, HttpRequest request) {
    return new AsyncBody.Consumer<>() {
      @Override
      public void consume(List<ByteBuffer> chunks, AsyncBody body) throws Exception {
        next.consume(chunks.stream().map(AsciiAnswers::ascii).toList(), body);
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
