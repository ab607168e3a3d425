/**
 * Parses and validates the JSON of requests, for both the control socket and HTTP. The parsing is
 * strict, so that a misspelled field in a command causes an error instead of being ignored.
 *
 * <p>{@code StrictJson} turns the text into maps and lists, and {@code RequestFields} gives typed
 * access to one object. {@code ChangeRequestParser} and {@code IpvsRequestParser} build the request
 * records from the fields, and {@code RequestErrorMessages} formats the errors. All of this runs on
 * the thread that serves the client.
 */
@NullMarked
package dev.sluice.api.input;

import org.jspecify.annotations.NullMarked;
