form-standing-area = Placement libre
