"""Datagrams that are longer than a packet (chapter "The Noise link": Long frames).

`end` is the way in. It stands between the node and the plain end of the Noise link.
"""
