"""A switch that delays every frame. Many kernels lack netem, so this one is a process of the test.

    delay.py SECONDS PORT...    in the namespace of the ports; ends when its standard input does
"""

from __future__ import annotations

import collections
import select
import socket
import sys
import time

ALL_PROTOCOLS = 3
SOL_PACKET, PACKET_VNET_HDR, SO_RCVBUFFORCE = 263, 15, 33
OFFLOAD_BYTES = 10  # the header that carries pending checksums and segmentation to the receiver


def open_port(name: str) -> socket.socket:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    port.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
    port.bind((name, ALL_PROTOCOLS))
    return port


def relay(delay_s: float, ports: list[socket.socket]) -> None:
    """The last byte of a hardware address numbers its port, from 1 (netns.hardware)."""
    held: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        wait_s = max(0.0, held[0][0] - time.monotonic()) if held else None
        ready = select.select([sys.stdin, *ports], [], [], wait_s)[0]
        if sys.stdin in ready:
            return
        held.extend((time.monotonic() + delay_s, port.recv(1 << 17)) for port in ports if port in ready)
        while held and held[0][0] <= time.monotonic():
            frame = held.popleft()[1]
            address = frame[OFFLOAD_BYTES:OFFLOAD_BYTES + 6]
            if address[0] == 2 and 1 <= address[5] <= len(ports):
                ports[address[5] - 1].send(frame)


if __name__ == "__main__":
    opened = [open_port(name) for name in sys.argv[2:]]
    print("ready", flush=True)
    relay(float(sys.argv[1]), opened)
