key: sealed
