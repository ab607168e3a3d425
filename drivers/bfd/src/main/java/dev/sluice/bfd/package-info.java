/**
 * The public types of the BFD driver. Bidirectional Forwarding Detection (RFC 5880) detects a
 * failed neighbor quickly, by exchanging frequent UDP packets. The daemon describes the sessions in
 * a {@link BfdDesiredState}, receives {@code BfdEvent}s, and reads a {@code BfdSnapshot} for
 * reports.
 */
@NullMarked
package dev.sluice.bfd;

import org.jspecify.annotations.NullMarked;
