apiVersion: v2
name: album
version: 1.0.0
