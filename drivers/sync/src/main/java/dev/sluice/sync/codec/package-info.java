/**
 * The codec of sluice's sync protocol, which converts between messages and bytes and makes no
 * decisions.
 *
 * <p>{@code SyncMessage} defines the messages and their sequence, and {@code FrameFormat} the wire
 * format. {@code FrameWriter} and {@code FrameReader} are the entry points; the other classes
 * handle individual parts of the protocol. Readers skip what they do not know, so that different
 * releases can sync with each other.
 */
@NullMarked
package dev.sluice.sync.codec;

import org.jspecify.annotations.NullMarked;
