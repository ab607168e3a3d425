/**
 * The requests and responses for troubleshooting individual packets and connections. They cover
 * packet traces and captures ({@code sluice trace}), following the connection log, and the query
 * for the server that a client would get ({@code sluice which}).
 */
@NullMarked
package dev.sluice.api.trace;

import org.jspecify.annotations.NullMarked;
